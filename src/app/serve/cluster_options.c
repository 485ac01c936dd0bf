/* SPDX-License-Identifier: MIT */
#include "app/serve/cluster_options.h"

#include <string.h>

#include "app/options/secret_file.h"
#include "base/diag.h"
#include "base/hash.h"
#include "base/number.h"
#include "env/input.h"

/* Bounds for the length of the --peer-key text. `aryavarth cluster-key` makes 64 bytes. */
enum { KEY_TEXT_BYTES_MIN = 32, KEY_TEXT_BYTES_MAX = 4096 };

/* Limit of --batch-bytes-max in a cluster. Nodes send a batch in one frame. JSON escaping can make
 * a batch six times as long, and the frame must stay below ARY_FRAME_BYTES_MAX. */
enum { BATCH_BYTES_MAX = 10 << 20 };

/* At a shutdown, followers get one election timeout to catch up, but at least this long. */
enum { CATCH_UP_MS_MIN = 1000 };

/* ---- The peers ---- */

static enum ary_status add_name(struct ary_peers_options *peers, struct ary_bytes name,
				struct ary_error *err)
{
	if (peers->count >= ARY_MEMBERS_MAX)
		return ary_fail(err, ARY_INVALID, "--peers: a cluster has at most %d nodes",
				ARY_MEMBERS_MAX);
	char *own = peers->names[peers->count];
	if (name.size == 0 || name.size >= ARY_MEMBER_ADDRESS_BYTES)
		return ary_fail(err, ARY_INVALID, "--peers: an address is empty or too long");
	memcpy(own, name.data, name.size);
	own[name.size] = '\0';
	enum ary_status status = ary_address_parse(own, &peers->addresses[peers->count], err);
	if (status == ARY_OK && peers->addresses[peers->count].port == 0)
		status = ary_fail(err, status, "'%s' has no port", own);
	if (status != ARY_OK || peers->addresses[peers->count].port == 0)
		return ary_error_wrap(err, ARY_INVALID, "--peers");
	for (size_t i = 0; i < peers->count; i++) {
		if (strcmp(peers->names[i], own) == 0)
			return ary_fail(err, ARY_INVALID, "--peers names %s twice", own);
	}
	peers->count++;
	return ARY_OK;
}

static enum ary_status read_names(const char *text, struct ary_peers_options *peers,
				  struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	for (struct ary_bytes rest = ary_bytes_of(text); status == ARY_OK && rest.size > 0;)
		status = add_name(peers, ary_bytes_cut(rest, ',', &rest), err);
	return status;
}

/* Sets `self` to the index of NAME, this node's address, in PEERS. */
static enum ary_status find_self(const char *name, struct ary_peers_options *peers,
				 struct ary_error *err)
{
	while (peers->self < peers->count && strcmp(peers->names[peers->self], name) != 0)
		peers->self++;
	if (peers->self == peers->count)
		return ary_fail(err, ARY_INVALID,
				"--peer-address must be this node's address in --peers; '%s' is "
				"not among them",
				name);
	return ARY_OK;
}

/* ---- The key ---- */

static enum ary_status read_text(const char *path, uint8_t *out, size_t *size_out,
				 struct ary_error *err)
{
	struct ary_input *input;
	size_t got = 1;
	enum ary_status status = ary_input_open(path, &input, err);

	if (status != ARY_OK)
		return status;
	*size_out = 0;
	while (status == ARY_OK && got > 0 && *size_out < KEY_TEXT_BYTES_MAX) {
		status = ary_input_read(input, out + *size_out, KEY_TEXT_BYTES_MAX - *size_out,
					&got, err);
		*size_out += status == ARY_OK ? got : 0;
	}
	ary_input_close(input);
	return status;
}

/* Derives a shared key from the file PATH of OPTION: the SHA-256 of its content. Leading and
 * trailing white space is ignored, because an editor or a secret store may add a newline. */
static enum ary_status read_key(const char *option, const char *path, struct ary_link_key *out,
				struct ary_error *err)
{
	uint8_t text[KEY_TEXT_BYTES_MAX];
	struct ary_bytes key = {text, 0};
	enum ary_status status = ary_secret_file_check(option, path, err);

	if (status != ARY_OK)
		return status;
	status = read_text(path, text, &key.size, err);
	if (status != ARY_OK)
		return ary_error_wrap(err, status, "%s %s", option, path);
	bool is_whole = key.size < KEY_TEXT_BYTES_MAX;
	while (key.size > 0 && key.data[key.size - 1] <= ' ')
		key.size--;
	while (key.size > 0 && key.data[0] <= ' ')
		key = ary_bytes_skip(key, 1);
	if (!is_whole || key.size < KEY_TEXT_BYTES_MIN)
		return ary_fail(err, ARY_INVALID,
				"%s %s: the file must have %d to %d characters; 'aryavarth "
				"cluster-key' makes one",
				option, path, KEY_TEXT_BYTES_MIN, KEY_TEXT_BYTES_MAX - 1);
	_Static_assert((int)ARY_LINK_KEY_BYTES == (int)ARY_SHA256_BYTES, "one hash is one key");
	ary_sha256(key, out->bytes);
	return ARY_OK;
}

/* Without --peer-key, all peers must be on loopback: anybody who reaches the peer port could change
 * all data. */
static enum ary_status check_loopback(const struct ary_peers_options *peers, struct ary_error *err)
{
	for (size_t i = 0; i < peers->count; i++) {
		if (!ary_address_is_loopback(&peers->addresses[i]))
			return ary_fail(
				err, ARY_INVALID,
				"--peers: other hosts can reach %s, so add --peer-key FILE, the "
				"same on all nodes; 'aryavarth cluster-key >FILE' makes one",
				peers->names[i]);
	}
	return ARY_OK;
}

/* ---- All options ---- */

#define REPEATED "the flag is repeated, and only the last one counts"

static void warn_ignored(size_t option, const char *hint)
{
	size_t count;

	ary_diag(ARY_DIAG_WARN, "option_ignored", "name=--%s hint=\"%s\"",
		 ary_options(&count)[option].flag, hint);
}

void ary_cluster_options_warn(const struct ary_config *config)
{
	static const size_t options[] = {ARY_OPTION_peer_address, ARY_OPTION_peer_key,
					 ARY_OPTION_peer_key_also};

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
		if (config->is_set[options[i]] && *config->peers == '\0')
			warn_ignored(options[i], "without --peers, this server is in no cluster");
		else if (config->is_repeated[options[i]] && options[i] == ARY_OPTION_peer_key)
			warn_ignored(options[i], REPEATED "; --peer-key-also adds a second key");
		else if (config->is_repeated[options[i]])
			warn_ignored(options[i], REPEATED);
	}
}

#ifdef ARY_HAS_CLUSTER
static const bool HAS_CLUSTER = true;
#else
static const bool HAS_CLUSTER = false;
#endif

enum ary_status ary_cluster_options_read(const struct ary_config *config,
					 struct ary_cluster_options *out, struct ary_error *err)
{
	struct ary_cluster_options options = {
		.path = config->dir,
		.election_ms = config->peer_election_ms,
		.heartbeat_ms = config->peer_heartbeat_ms,
		.catch_up_ms = ary_min_u64(ary_max_u64(config->peer_election_ms, CATCH_UP_MS_MIN),
					   config->shutdown_timeout_ms),
	};
	struct ary_peers_options *peers = &options.peers;

	if (!HAS_CLUSTER)
		return ary_fail(err, ARY_INVALID,
				"--peers: this program was built without clusters; they need "
				"libraft 0.22.1 when it is built");
	if (config->durability != ARY_DURABILITY_ALWAYS)
		return ary_fail(err, ARY_INVALID,
				"--peers needs --durability always: Raft relies on each node to "
				"fsync what it acknowledges");
	if (config->batch_bytes_max > BATCH_BYTES_MAX)
		return ary_fail(err, ARY_INVALID,
				"with --peers, --batch-bytes-max can be at most %d MiB",
				BATCH_BYTES_MAX >> 20);
	if (options.heartbeat_ms * 2 > options.election_ms)
		return ary_fail(err, ARY_INVALID,
				"--peer-election-ms must be at least twice --peer-heartbeat-ms");
	enum ary_status status = read_names(config->peers, peers, err);
	if (status == ARY_OK)
		status = find_self(config->peer_address, peers, err);
	peers->keys.has_key = *config->peer_key != '\0';
	peers->keys.has_also = *config->peer_key_also != '\0';
	if (status == ARY_OK && peers->keys.has_also)
		status = read_key("--peer-key-also", config->peer_key_also, &peers->keys.also, err);
	if (status == ARY_OK)
		status = peers->keys.has_key
				 ? read_key("--peer-key", config->peer_key, &peers->keys.key, err)
				 : check_loopback(peers, err);
	if (status != ARY_OK)
		return status;
	if (peers->keys.has_key && peers->keys.has_also &&
	    memcmp(peers->keys.key.bytes, peers->keys.also.bytes, ARY_LINK_KEY_BYTES) == 0)
		warn_ignored(ARY_OPTION_peer_key_also, "the file has the same key as --peer-key");
	*out = options;
	return ARY_OK;
}
