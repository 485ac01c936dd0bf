/* SPDX-License-Identifier: MIT */
/* The problem table, and the mappings between problems and enum ary_status. */
#include "api/message/problem.h"
#include "base/check.h"

#define RETRY "Send the request again after the time in Retry-After."

/* clang-format off */
static const struct ary_problem problems[ARY_PROBLEM_COUNT] = {
	[ARY_PROBLEM_BAD_REQUEST] = {
		"bad-request", 400, 0, "Bad request",
		"The request breaks a rule of HTTP, or its body is malformed.",
		"Correct what the detail names. A client library or a proxy may have caused it."},
	[ARY_PROBLEM_BAD_TARGET] = {
		"bad-target", 400, 0, "Bad request target",
		"The request target contains a space, a control character or a '#', or does not "
		"begin with '/'.",
		"Percent-encode the key in the URL."},
	[ARY_PROBLEM_BAD_PERCENT_ENCODING] = {
		"bad-percent-encoding", 400, 0, "Bad percent-encoding",
		"A '%' in the request target is not followed by two hexadecimal digits.",
		"Write a percent sign in a key as %25."},
	[ARY_PROBLEM_BAD_KEY_ENCODING] = {
		"bad-key-encoding", 400, 0, "Bad key encoding",
		"The key after /keys-b64/ is not valid base64url (RFC 4648, section 5).",
		"Use - instead of + and _ instead of /, and all of the padding or none."},
	[ARY_PROBLEM_DOT_SEGMENT] = {
		"dot-segment", 400, 0, "Dot segment in key",
		"The key contains a segment '.' or '..' between slashes. Clients and proxies "
		"remove such segments from a URL.",
		"Write the key in base64url, under /keys-b64/."},
	[ARY_PROBLEM_UNKNOWN_PARAMETER] = {
		"unknown-parameter", 400, 0, "Unknown query parameter",
		"This path does not support a query parameter of the request. A GET of a key "
		"ignores an unknown name, unless it looks like a mistake.",
		"Remove or correct the parameter. Write a question mark in a key as %3F."},
	[ARY_PROBLEM_REPEATED_PARAMETER] = {
		"repeated-parameter", 400, 0, "Repeated query parameter",
		"The request has the same query parameter twice.",
		"Send it once."},
	[ARY_PROBLEM_INVALID_PARAMETER] = {
		"invalid-parameter", 400, 0, "Invalid query parameter",
		"A query parameter has a value that is not allowed.",
		"Use one of the values that the detail names."},
	[ARY_PROBLEM_UNEXPECTED_BODY] = {
		"unexpected-body", 400, 0, "Unexpected body",
		"The request has a body, but only PUT, PATCH, DELETE with lock, and a POST to "
		"/keys, /changes or /multiget accept one.",
		"Send the request without a body."},
	[ARY_PROBLEM_BAD_CONDITION] = {
		"bad-condition", 400, 0, "Malformed precondition",
		"If-Match or If-None-Match is neither '*' nor a list of quoted ETags. Or the "
		"request accepts no precondition: it is for a lock, or a POST or DELETE of /keys.",
		"Send the ETag exactly as you received it, with its quotes. For a lock, and for "
		"POST and DELETE of /keys, omit the precondition."},
	[ARY_PROBLEM_BAD_CONTENT_TYPE] = {
		"bad-content-type", 400, 0, "Bad Content-Type",
		"The Content-Type is longer than 255 bytes, occurs twice, or is not printable "
		"ASCII.",
		"Send one short Content-Type, or none."},
	[ARY_PROBLEM_BAD_CONTENT_ENCODING] = {
		"bad-content-encoding", 400, 0, "Bad Content-Encoding",
		"The Content-Encoding is longer than 255 bytes, occurs twice, or is not a list "
		"of codings.",
		"Send one short list such as gzip, or none."},
	[ARY_PROBLEM_BAD_METADATA] = {
		"bad-metadata", 400, 0, "Bad metadata",
		"An Aryavarth-Meta-NAME header occurs twice, is empty, or is not printable ASCII.",
		"Send each name once, and encode values that are not ASCII."},
	[ARY_PROBLEM_BAD_TTL] = {
		"bad-ttl", 400, 0, "Bad TTL",
		"Aryavarth-TTL is not a valid TTL, occurs twice, or differs from the parameter "
		"ttl.",
		"Send the TTL once: in whole seconds, or with a unit, such as 15m."},
	[ARY_PROBLEM_BAD_DURABILITY] = {
		"bad-durability", 400, 0, "Bad durability",
		"The parameter durability or the header Aryavarth-Durability is not always, "
		"interval or never, or the two differ.",
		"Send one of the three values, in one place."},
	[ARY_PROBLEM_CONTENT_RANGE] = {
		"content-range", 400, 0, "Partial PUT",
		"The PUT has a Content-Range, but the server can only replace whole values.",
		"Send the whole value without Content-Range."},
	[ARY_PROBLEM_BAD_DIGEST] = {
		"bad-digest", 400, 0, "Malformed digest",
		"Content-Digest or Repr-Digest is malformed, or its sha-256 or sha-512 is not a "
		"base64 digest between colons.",
		"Write it like sha-256=:...:, or leave it out."},
	[ARY_PROBLEM_DIGEST_MISMATCH] = {
		"digest-mismatch", 400, 0, "Digest mismatch",
		"The body does not match its Content-Digest or Repr-Digest. Nothing was changed.",
		"Send the value again. If the error remains, the digest belongs to another value."},
	[ARY_PROBLEM_BAD_CHANGE] = {
		"bad-change", 400, 0, "Bad change",
		"A change in the body is malformed, or has a field that is unknown or does not "
		"belong there. The problem gives its position: line counts from 1, index from 0.",
		"Correct that change and send the body again."},
	[ARY_PROBLEM_BAD_FORM] = {
		"bad-form", 400, 0, "Bad form",
		"The body should be a form with a file (multipart/form-data), but is incomplete, "
		"or its Content-Type has no boundary. Nothing was stored.",
		"Send the file itself, with the command in the detail. If a program makes the "
		"form, let it also set the Content-Type."},
	[ARY_PROBLEM_BAD_PATCH] = {
		"bad-patch", 400, 0, "Bad patch",
		"A PATCH needs a new TTL, or a JSON merge patch (RFC 7396) as its body. The patch "
		"must be a JSON object that is nested at most 64 deep. Nothing was changed.",
		"Send ?ttl=TIME, or an object with the members to change; null removes a member."},
	[ARY_PROBLEM_TOKEN_REQUIRED] = {
		"token-required", 401, 0, "Token required",
		"The server runs with --tokens, and the request has no token, or an unknown or "
		"expired one.",
		"Send a token, as 'Authorization: Bearer TOKEN' or as the password of HTTP Basic."},
	[ARY_PROBLEM_NOT_ALLOWED] = {
		"not-allowed", 403, 0, "Not allowed",
		"The token lacks the permission that the request needs, or has it only for other "
		"keys.",
		"Use another token, or ask the operator to grant the permission in the token "
		"file."},
	[ARY_PROBLEM_FOREIGN_ORIGIN] = {
		"foreign-origin", 403, 0, "Cross-origin request refused",
		"A browser sent this POST for a web page of another origin. Browsers can "
		"send such a POST without a CORS preflight, so the server refuses it.",
		"If the page may use this server, add its origin to --cors-origin."},
	[ARY_PROBLEM_QUOTA_EXCEEDED] = {
		"quota-exceeded", 403, 0, "Quota exceeded",
		"The write would add a key below a prefix that has as many keys as the token's "
		"quota allows.",
		"Delete keys, or ask the operator to raise keys= in the token file. Existing keys "
		"can still be replaced."},
	[ARY_PROBLEM_KEY_NOT_FOUND] = {
		"key-not-found", 404, 0, "Key not found",
		"There is no value under this key.",
		"Check the key and its percent-encoding, or store a value first."},
	[ARY_PROBLEM_NO_SUCH_RESOURCE] = {
		"no-such-resource", 404, 0, "No such resource",
		"This server has nothing at this path.",
		"See / for the available paths. Keys are below /keys/."},
	[ARY_PROBLEM_METHOD_NOT_ALLOWED] = {
		"method-not-allowed", 405, 0, "Method not allowed",
		"This path does not support the method.",
		"Use one of the methods in Allow."},
	[ARY_PROBLEM_COMPACTION_CANCELLED] = {
		"compaction-cancelled", 409, 0, "Compaction cancelled",
		"A DELETE /compact request cancelled this compaction. Segments that were already "
		"rewritten stay.",
		"Send POST /compact to start another one."},
	[ARY_PROBLEM_FOREIGN_BACKUP] = {
		"foreign-backup", 409, 0, "Backup of another store",
		"A line has a higher revision than this cluster has reached, so the backup is from "
		"another store. The cluster must jump to higher revisions for it, and one of its "
		"nodes has a version that cannot. The earlier lines were applied.",
		"Upgrade all nodes, and restore the backup again."},
	[ARY_PROBLEM_OTHER_STORE] = {
		"other-store", 409, 0, "Store ID mismatch",
		"The store ID in store= is not this server's, so your backup or mirror is from "
		"another store. Perhaps the server lost its disk and started empty, or its "
		"directory was replaced by an older copy.",
		"Keep your backup. If keys are missing here, restore it. Then start a new backup "
		"with the current store ID."},
	[ARY_PROBLEM_CHANGES_PURGED] = {
		"changes-forgotten", 409, 0, "Changes no longer available",
		"The store ID in store= matches, but the store no longer has all changes after "
		"that revision. A compaction has purged tombstones older than --tombstone-seconds, "
		"a power failure lost the last changes, or the disk was rolled back.",
		"Keep your backup, and start a new full backup: omit the parameter after."},
	[ARY_PROBLEM_MEMBERS_UNCHANGED] = {
		"members-unchanged", 409, 0, "Membership change refused",
		"The cluster's membership was not changed. The detail says why.",
		"GET /cluster lists the current members."},
	[ARY_PROBLEM_PLACEMENT_UNCHANGED] = {
		"place-unchanged", 409, 0, "Placement change refused",
		"The shard refused this step of a move, so the prefix keeps its owner. The detail "
		"says why.",
		"GET /places shows the placement map. 'aryavarth move' runs all steps of a move in "
		"order."},
	[ARY_PROBLEM_NOT_COPIED] = {
		"not-copied", 409, 0, "Target shard is behind",
		"A key under the prefix has changed since the target shard copied it, so this "
		"shard keeps the prefix. It refuses writes under the prefix for two seconds.",
		"Copy the newer changes to the target, and send the request again."},
	[ARY_PROBLEM_CROSS_SHARD] = {
		"lives-elsewhere", 409, 0, "Cross-shard request",
		"The request has keys that another shard owns, but it can run on one shard only. "
		"In a body of JSON lines, the lines before the one that the problem names were "
		"stored.",
		"Send one request per shard. To count or delete a prefix in all shards, add "
		"shards=all."},
	[ARY_PROBLEM_NOT_A_LOCK] = {
		"not-a-lock", 409, 0, "Not a lock",
		"DELETE with lock found an ordinary value whose key ends with .lock, such as "
		"Gemfile.lock. Nothing was deleted.",
		"To delete that value, send a plain DELETE of KEY.lock, without lock."},
	[ARY_PROBLEM_LOCK_LOST] = {
		"lock-lost", 409, 0, "Lock lost",
		"The request requires a lock that the client does not hold. The lock has expired, "
		"or somebody has released it. Nothing was stored.",
		"Stop the work that the lock protects. Acquire the lock again, and read what "
		"others have changed meanwhile."},
	[ARY_PROBLEM_NOT_A_NUMBER] = {
		"not-a-number", 409, 0, "Not a number",
		"An increment needs a value that is a signed 64-bit decimal integer, or no value. "
		"Nothing was changed.",
		"Use another key, or PUT a number such as 0."},
	[ARY_PROBLEM_OUT_OF_RANGE] = {
		"out-of-range", 409, 0, "Counter out of range",
		"The result of the increment would be below min, above max, or beyond 64 bits. "
		"Nothing was changed.",
		"If the counter has a TTL, try again after the time in Aryavarth-Expires."},
	[ARY_PROBLEM_NOT_JSON] = {
		"not-json", 409, 0, "Value is not JSON",
		"A merge patch needs a value that is JSON, is nested at most 64 deep, and has no "
		"Content-Encoding. Nothing was changed.",
		"PUT the whole value instead."},
	[ARY_PROBLEM_HISTORY_NOT_RETAINED] = {
		"past-not-kept", 410, 0, "History not retained",
		"The history does not reach back to the requested time or revision. `since` is the "
		"time from which it is complete.",
		"In a cluster, ask the other nodes: each has its own history, and another node may "
		"have that time. Otherwise ask for a later time, or take the value from a backup. "
		"After a restore or a wrong clock, ask for a revision. To retain more from now on, "
		"start the server with a longer --history."},
	[ARY_PROBLEM_PRECONDITION_FAILED] = {
		"precondition-failed", 412, 0, "Precondition failed",
		"A compare-and-swap or another precondition failed: If-Match, If-Unmodified-Since, "
		"If-None-Match, or if_seq in a transaction. Nothing was changed.",
		"GET the current value and its ETag, then decide whether to retry."},
	[ARY_PROBLEM_VALUE_TOO_LARGE] = {
		"value-too-large", 413, 0, "Value too large",
		"The body is longer than the maximum for values. For a PATCH, the maximum is "
		"1 MiB, also for the value before and after it.",
		"Send a shorter value, or start the server with a larger --max-value-bytes. "
		"Instead of a PATCH, PUT the whole value."},
	[ARY_PROBLEM_BATCH_TOO_LARGE] = {
		"batch-too-large", 413, 0, "Transaction too large",
		"The transaction has more than 10,000 changes, or is longer than "
		"--batch-bytes-max. Nothing was changed.",
		"Send fewer changes at once, or start the server with a larger --batch-bytes-max."},
	[ARY_PROBLEM_RESPONSE_TOO_LARGE] = {
		"response-too-large", 413, 0, "Response too large",
		"The keys of a multi-get and their values do not fit on one page of a list. A "
		"snapshot has no second page.",
		"Ask for fewer keys at once, or GET the long values one by one."},
	[ARY_PROBLEM_TARGET_TOO_LONG] = {
		"target-too-long", 414, 0, "Request target too long",
		"The request target is longer than the server accepts.",
		"Use a shorter key or query. For a multi-get of many keys, use POST /multiget."},
	[ARY_PROBLEM_KEY_TOO_LONG] = {
		"key-too-long", 414, 0, "Key too long",
		"The key is longer than the maximum for keys.",
		"Use a shorter key, or start the server with a larger --max-key-bytes."},
	[ARY_PROBLEM_UNUSABLE_FORM] = {
		"unusable-form", 415, 0, "Unusable form",
		"The server accepts a form (multipart/form-data) only if it has exactly one file. "
		"This form has no file, several files or an encoded file, or it was sent to "
		"/changes. Nothing was changed.",
		"Send the file itself, with the command in the detail."},
	[ARY_PROBLEM_UNSUPPORTED_PATCH] = {
		"unsupported-patch", 415, 0, "Unsupported patch format",
		"The body of a PATCH can only be a JSON merge patch (RFC 7396), without a "
		"Content-Encoding. Nothing was changed.",
		"Send the type that Accept-Patch names, or PUT the whole value."},
	[ARY_PROBLEM_RANGE_NOT_SATISFIABLE] = {
		"range-not-satisfiable", 416, 0, "Range not satisfiable",
		"The range begins after the end of the value, or is empty. Content-Range has the "
		"length of the value.",
		"Request a range within the value, or the whole value."},
	[ARY_PROBLEM_EXPECTATION_FAILED] = {
		"expectation-failed", 417, 0, "Expectation failed",
		"The Expect header is something other than 100-continue.",
		"Send the request without Expect."},
	[ARY_PROBLEM_HOST_NOT_SERVED] = {
		"host-not-served", 421, 0, "Host not served",
		"The name in the request's Host is not one of the server's names. This check "
		"prevents DNS rebinding, in which a web page makes its own host name resolve to "
		"this server.",
		"Use the server's IP address or localhost, or add the name to --host-names."},
	[ARY_PROBLEM_PORT_FOR_PROBES] = {
		"port-for-probes", 421, 0, "Probe-only port",
		"This port serves only /livez, /readyz and /healthz (--probe-listen).",
		"Send the request to the port of --listen."},
	[ARY_PROBLEM_TOO_MANY_REQUESTS] = {
		"too-many-requests", 429, 1, "Too many requests",
		"The caller writes faster than its rate limit allows, or has too many streams, "
		"requests or large bodies open. Nothing was changed, unless `line` or `deleted` "
		"says so.",
		"Send the request again after the seconds in Retry-After."},
	[ARY_PROBLEM_HEADERS_TOO_LARGE] = {
		"headers-too-large", 431, 0, "Request headers too large",
		"The headers of the request are larger than the server accepts.",
		"Send fewer or shorter headers. The server needs no cookies."},
	[ARY_PROBLEM_METADATA_TOO_LARGE] = {
		"metadata-too-large", 431, 0, "Metadata too large",
		"There are more than 64 Aryavarth-Meta-NAME headers, or they have more than 4096 "
		"bytes when stored: names, values, and 6 bytes for each.",
		"Send fewer or shorter ones, or put the data into the value."},
	[ARY_PROBLEM_OUTCOME_UNKNOWN] = {
		"outcome-unknown", 500, 0, "Outcome unknown",
		"The server does not know whether the write was stored. The disk reported an "
		"error, or a quorum or the shard that owns the key did not confirm the write in "
		"time.",
		"GET the key to see which value it has. If /readyz says that the log failed, check "
		"the disk and restart the server first."},
	[ARY_PROBLEM_RECORD_CORRUPT] = {
		"record-corrupt", 500, 0, "Record damaged",
		"The stored data does not match its checksum, so the server does not return it.",
		"Check the disk, and restore the data from a backup."},
	[ARY_PROBLEM_IO_ERROR] = {
		"io-error", 500, 0, "Input/output error",
		"The disk or the file system reported an error.",
		"Check the disk and the server's log messages."},
	[ARY_PROBLEM_INTERNAL_ERROR] = {
		"internal-error", 500, 0, "Internal error",
		"The server reached a state that should be impossible.",
		"Report this with the detail and the server's log messages."},
	[ARY_PROBLEM_UNKNOWN_METHOD] = {
		"unknown-method", 501, 0, "Unknown method",
		"The server does not know this method. Methods are written in upper case.",
		"Use GET, HEAD, PUT, POST, PATCH, DELETE or OPTIONS."},
	[ARY_PROBLEM_TRANSFER_CODING] = {
		"transfer-coding", 501, 0, "Unknown transfer coding",
		"The Transfer-Encoding is something other than chunked.",
		"Send the body chunked or with a Content-Length."},
	[ARY_PROBLEM_STARTING] = {
		"starting", 503, 1, "Starting",
		"The server is still replaying its log, or waits to join its cluster. /readyz "
		"shows the progress.",
		RETRY},
	[ARY_PROBLEM_SHUTTING_DOWN] = {
		"shutting-down", 503, 5, "Shutting down",
		"The server is shutting down and accepts no further writes. This write was not "
		"stored.",
		RETRY},
	[ARY_PROBLEM_NO_LEADER] = {
		"no-leader", 503, 1, "No leader",
		"The cluster has no leader: too few nodes are up and connected for a quorum, or an "
		"election is in progress. Or this node cannot follow its leader; the detail then "
		"says why. The request had no effect.",
		RETRY " If the error persists, GET /cluster shows which nodes are missing. Stale "
		"reads (?consistency=stale) need no leader."},
	[ARY_PROBLEM_LEADER_TOO_OLD] = {
		"leader-too-old", 503, 1, "Leader is too old",
		"The leader computes increments and patches, and its version lacks them, or "
		"their fencing. The request had no effect.",
		"Finish the rolling upgrade, or run 'aryavarth cluster lead' for an upgraded "
		"node."},
	[ARY_PROBLEM_KEY_MOVING] = {
		"place-moves", 503, 1, "Key is moving",
		"The key is moving to another shard. The request had no effect.",
		RETRY},
	[ARY_PROBLEM_PLACEMENT_UNKNOWN] = {
		"place-unknown", 503, 60, "Placement map lost",
		"This shard lost its placement map when it was restored or salvaged. It does not "
		"know which prefixes other shards own. Or the request names a shard in "
		"Aryavarth-Store, and has reached another store; the detail then says so. The "
		"request had no effect.",
		"The operator runs 'aryavarth places --repair', or stores the map with PUT "
		"/places. If the store is another, correct the address, or restore the shard."},
	[ARY_PROBLEM_SHARD_UNREACHABLE] = {
		"place-unreachable", 503, 1, "Shard unreachable",
		"The shard that owns the key cannot be reached or does not respond, or a restore "
		"has left the key without an owner. Nothing was stored.",
		RETRY " If the error persists, check the shard that the detail names."},
	[ARY_PROBLEM_AWAITING_DATA] = {
		"awaiting-data", 503, 60, "Store awaits data",
		"The store is new, and the server has --await-data. So it does not serve keys "
		"that may belong to a lost disk or to other shards. Or a restore has not "
		"finished, so the store may lack keys. The request had no effect.",
		"Mount the right disk, run 'aryavarth restore', or move a prefix here. To begin "
		"with an empty store, make its first write without --await-data. Repeat a "
		"restore that was interrupted."},
	[ARY_PROBLEM_JWKS_UNAVAILABLE] = {
		"jwks-unavailable", 503, 5, "JWK set unavailable",
		"The server lacks the key that has signed the JWT. It cannot fetch the issuer's "
		"JWK set, or too many requests wait for that fetch. The JWT may well be valid.",
		"Send the request again later, with the same token. If the error stays, the "
		"operator finds the cause in the log message jwks_not_fetched."},
	[ARY_PROBLEM_OVERLOADED] = {
		"overloaded", 503, 1, "Overloaded",
		"Too many reads or writes are queued, or other writes keep replacing the value "
		"that the request depends on. The request had no effect.",
		RETRY},
	[ARY_PROBLEM_TOO_MANY_BYTES] = {
		"too-many-bytes", 503, 1, "Too many bytes in flight",
		"Requests and responses in progress use all of --flight-bytes-max, or all that the "
		"memory limit leaves of it. Bodies longer than 1 MiB can use only a part of it.",
		RETRY},
	[ARY_PROBLEM_TOO_MANY_CONNECTIONS] = {
		"too-many-connections", 503, 1, "Too many connections",
		"The number of connections has reached --connections-max, or what the memory "
		"limit allows. Beyond that, only health probes are answered. A long poll "
		"is refused sooner, to leave room for writes. Writes are also "
		"refused while as many writes still wait whose clients have left.",
		RETRY},
	[ARY_PROBLEM_TOO_MANY_WATCHERS] = {
		"too-many-watchers", 503, 5, "Too many watchers",
		"The number of clients that watch or wait for changes has reached --watchers-max, "
		"or what the memory limit allows.",
		RETRY},
	[ARY_PROBLEM_READ_ONLY] = {
		"read-only", 503, 60, "Read-only",
		"The server accepts no writes, because a write to the disk failed or hangs, or "
		"stored data is damaged. Reads still work. After a hang, writes work again as soon "
		"as the disk responds.",
		"Check the disk and the server's log messages. Restart the server after a failed "
		"write. If data is damaged, the next start would refuse the store, so save the "
		"data first: 'aryavarth help salvage' says how."},
	[ARY_PROBLEM_OUT_OF_MEMORY] = {
		"out-of-memory", 503, 1, "Out of memory",
		"The server does not have enough memory for this request.",
		RETRY},
	[ARY_PROBLEM_NO_SPACE] = {
		"no-space", 507, 0, "No space left",
		"The disk is full or nearly full. Nothing was stored.",
		"Delete keys and send POST /compact, or free space on the disk."},
	[ARY_PROBLEM_MEMORY_FULL] = {
		"memory-full", 507, 0, "No memory for new keys",
		"The keys fill the server's memory, or what other programs leave of it. Reads, "
		"overwrites and deletes still work.",
		"Delete keys, move some to another shard, or raise the memory limit."},
};
/* clang-format on */

const struct ary_problem *ary_problem(enum ary_problem_kind kind)
{
	ARY_CHECK(kind < ARY_PROBLEM_COUNT);
	return &problems[kind];
}

bool ary_problem_find(struct ary_bytes slug, enum ary_problem_kind *out)
{
	for (unsigned kind = 0; kind < ARY_PROBLEM_COUNT; kind++) {
		if (!ary_bytes_equal(slug, ary_bytes_of(problems[kind].slug)))
			continue;
		*out = (enum ary_problem_kind)kind;
		return true;
	}
	return false;
}

enum ary_problem_kind ary_problem_of(enum ary_status status)
{
	switch (status) {
	case ARY_NOT_FOUND:
		return ARY_PROBLEM_KEY_NOT_FOUND;
	case ARY_INVALID:
		return ARY_PROBLEM_BAD_REQUEST;
	case ARY_TOO_LARGE:
		return ARY_PROBLEM_VALUE_TOO_LARGE;
	case ARY_CONFLICT:
		return ARY_PROBLEM_PRECONDITION_FAILED;
	case ARY_BUSY:
		return ARY_PROBLEM_OVERLOADED;
	case ARY_NOT_LEADER:
		return ARY_PROBLEM_NO_LEADER;
	case ARY_READ_ONLY:
		return ARY_PROBLEM_READ_ONLY;
	case ARY_NO_SPACE:
		return ARY_PROBLEM_NO_SPACE;
	case ARY_MEMORY_FULL:
		return ARY_PROBLEM_MEMORY_FULL;
	case ARY_NO_MEMORY:
		return ARY_PROBLEM_OUT_OF_MEMORY;
	case ARY_CORRUPT:
		return ARY_PROBLEM_RECORD_CORRUPT;
	case ARY_IO:
		return ARY_PROBLEM_IO_ERROR;
	case ARY_UNCERTAIN:
		return ARY_PROBLEM_OUTCOME_UNKNOWN;
	case ARY_CANCELLED:
		return ARY_PROBLEM_COMPACTION_CANCELLED;
	case ARY_SHUTDOWN:
		return ARY_PROBLEM_SHUTTING_DOWN;
	case ARY_DENIED:
		return ARY_PROBLEM_NOT_ALLOWED;
	case ARY_FORGOTTEN:
		return ARY_PROBLEM_HISTORY_NOT_RETAINED;
	case ARY_DIVERGED:
		return ARY_PROBLEM_CHANGES_PURGED;
	case ARY_MOVING:
		return ARY_PROBLEM_KEY_MOVING;
	case ARY_UNPLACED:
		return ARY_PROBLEM_PLACEMENT_UNKNOWN;
	case ARY_OVER_QUOTA:
		return ARY_PROBLEM_QUOTA_EXCEEDED;
	case ARY_OK:
	case ARY_EXISTS:
	case ARY_LOCKED:
	case ARY_UNSUPPORTED:
	case ARY_WOULD_BLOCK:
		return ARY_PROBLEM_INTERNAL_ERROR;
	}
	return ARY_PROBLEM_INTERNAL_ERROR;
}

enum ary_status ary_problem_status(enum ary_problem_kind kind)
{
	switch (kind) {
	case ARY_PROBLEM_KEY_NOT_FOUND:
		return ARY_NOT_FOUND;
	case ARY_PROBLEM_TOKEN_REQUIRED:
	case ARY_PROBLEM_NOT_ALLOWED:
	case ARY_PROBLEM_QUOTA_EXCEEDED:
		return ARY_DENIED;
	case ARY_PROBLEM_PRECONDITION_FAILED:
		return ARY_CONFLICT;
	case ARY_PROBLEM_VALUE_TOO_LARGE:
	case ARY_PROBLEM_BATCH_TOO_LARGE:
	case ARY_PROBLEM_RESPONSE_TOO_LARGE:
	case ARY_PROBLEM_TARGET_TOO_LONG:
	case ARY_PROBLEM_KEY_TOO_LONG:
	case ARY_PROBLEM_HEADERS_TOO_LARGE:
	case ARY_PROBLEM_METADATA_TOO_LARGE:
		return ARY_TOO_LARGE;
	case ARY_PROBLEM_NO_SUCH_RESOURCE:
	case ARY_PROBLEM_METHOD_NOT_ALLOWED:
	case ARY_PROBLEM_UNKNOWN_METHOD:
	case ARY_PROBLEM_TRANSFER_CODING:
	case ARY_PROBLEM_HOST_NOT_SERVED:
	case ARY_PROBLEM_PORT_FOR_PROBES:
	case ARY_PROBLEM_EXPECTATION_FAILED:
		return ARY_UNSUPPORTED;
	/* After an internal error, it is unknown whether the request was carried out. */
	case ARY_PROBLEM_INTERNAL_ERROR:
	case ARY_PROBLEM_OUTCOME_UNKNOWN:
		return ARY_UNCERTAIN;
	case ARY_PROBLEM_RECORD_CORRUPT:
		return ARY_CORRUPT;
	case ARY_PROBLEM_IO_ERROR:
		return ARY_IO;
	case ARY_PROBLEM_STARTING:
	case ARY_PROBLEM_TOO_MANY_BYTES:
	case ARY_PROBLEM_TOO_MANY_CONNECTIONS:
	case ARY_PROBLEM_TOO_MANY_WATCHERS:
	case ARY_PROBLEM_TOO_MANY_REQUESTS:
	case ARY_PROBLEM_JWKS_UNAVAILABLE:
	case ARY_PROBLEM_OVERLOADED:
	case ARY_PROBLEM_SHARD_UNREACHABLE:
	case ARY_PROBLEM_AWAITING_DATA:
		return ARY_BUSY;
	case ARY_PROBLEM_NO_LEADER:
	case ARY_PROBLEM_LEADER_TOO_OLD:
		return ARY_NOT_LEADER;
	case ARY_PROBLEM_COMPACTION_CANCELLED:
		return ARY_CANCELLED;
	case ARY_PROBLEM_SHUTTING_DOWN:
		return ARY_SHUTDOWN;
	case ARY_PROBLEM_HISTORY_NOT_RETAINED:
		return ARY_FORGOTTEN;
	case ARY_PROBLEM_NOT_COPIED:
	case ARY_PROBLEM_KEY_MOVING:
		return ARY_MOVING;
	case ARY_PROBLEM_PLACEMENT_UNKNOWN:
		return ARY_UNPLACED;
	case ARY_PROBLEM_READ_ONLY:
		return ARY_READ_ONLY;
	case ARY_PROBLEM_OUT_OF_MEMORY:
		return ARY_NO_MEMORY;
	case ARY_PROBLEM_MEMORY_FULL:
		return ARY_MEMORY_FULL;
	case ARY_PROBLEM_NO_SPACE:
		return ARY_NO_SPACE;
	default:
		return ary_problem(kind)->status == 409 ? ARY_CONFLICT : ARY_INVALID;
	}
}
