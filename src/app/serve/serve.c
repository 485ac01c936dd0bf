/* SPDX-License-Identifier: MIT */
/* The command serve: the server's life cycle. Starts the layers in order, and stops them in
 * reverse. The rest of this folder has its options, signal handling and hot reload.
 *
 * The port listens before the store is open, so that health probes are answered during recovery.
 * Graceful shutdown: stop accepting connections, answer the requests still arriving, refuse new
 * writes, close the connections, and close the store. The HTTP library must not be stopped while a
 * request waits for its write. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/api.h"
#include "app/client/local.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/options/secret_file.h"
#include "app/options/served_options.h"
#include "app/serve/announce.h"
#include "app/serve/api_options.h"
#include "app/serve/cache_options.h"
#include "app/serve/certificate.h"
#include "app/serve/cluster_options.h"
#include "app/serve/exposure.h"
#include "app/serve/fd_limits.h"
#include "app/serve/ignored_variables.h"
#include "app/serve/memory_monitor.h"
#include "app/serve/signals.h"
#include "app/serve/token_file.h"
#include "base/diag.h"
#include "base/number.h"
#include "cluster/replica.h"
#include "env/thread.h"
#include "http/probe_port.h"
#include "http/server.h"
#include "net/socket.h"
#include "store/cache/cache.h"
#include "store/store.h"

enum {
	/* How often to check whether another process has released the port or the directory. */
	POLL_MS = 25,
	/* The minimum time that clients get at shutdown to read the last replies. */
	LAST_REPLIES_MS = 1000,
	/* Pause between retries while disk space, memory or descriptors are lacking. */
	BACKOFF_MS = 1000,
	BACKOFF_MS_MAX = 10000,
};

struct serve {
	const struct ary_config *config;
	struct ary_signals signals;
	uint64_t deadline_ms; /* when --wait-lock runs out */
	struct ary_api *api;
	struct ary_server *server;
	struct ary_probe_port **probe_port; /* outlives a restart; points to NULL while closed */
	struct ary_token_file token_file;   /* all zero without --tokens */
	struct ary_certificate certificate; /* the TLS files */
	struct ary_thread opener;
	enum ary_status opened; /* result of the `opener` thread, once that has finished */
	struct ary_error open_error;
	struct ary_store *store;
	struct ary_replica *replica;
	struct ary_cluster_options cluster_options; /* no peers: not a cluster */
	struct ary_cluster *cluster;
	enum ary_exit close_code;   /* the result of closing the store */
	bool has_joined;	    /* this node has joined its cluster, or has none */
	bool is_member;		    /* at its start, this node belonged to a cluster */
	bool was_open;		    /* this process has served before, and now restarts */
	_Atomic bool must_restart;  /* restart in this process, to reopen or recopy the store */
	_Atomic bool must_back_off; /* pause before the restart: a resource ran out */
	_Atomic bool has_failed;    /* fatal cluster failure: exit instead of restarting */
};

static enum ary_exit fail(const char *event, const struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_ERROR, event, "status=%s error=%s%s", ary_status_name(err->status),
		 ary_diag_quote(err->text, quoted),
		 err->status == ARY_CORRUPT ? " hint=\"" ARY_SALVAGE_HINT "\"" : "");
	return ARY_EXIT_STORE;
}

/* Logs ERR unless *LOGGED, sets *LOGGED, and waits PAUSE_MS. Returns false if a signal came. */
static bool pause_for(struct serve *serve, enum ary_diag_level level, const struct ary_error *err,
		      uint64_t pause_ms, bool *logged)
{
	if (!*logged)
		ary_diag_failure(level, "waiting", err);
	*logged = true;
	return !ary_signals_wait_signal(&serve->signals, pause_ms);
}

/* ERR says that another process holds the port or directory; waits briefly for its release. Returns
 * false if --wait-lock has run out, or a signal came. Logs ERR once (*LOGGED). */
static bool wait_for_release(struct serve *serve, const struct ary_error *err, bool *logged)
{
	uint64_t now_ms = ary_command_now_ms();

	if (now_ms >= serve->deadline_ms)
		return false;
	return pause_for(serve, ARY_DIAG_INFO, err,
			 ary_min_u64(POLL_MS, serve->deadline_ms - now_ms), logged);
}

/* Starts the HTTP server, or with IS_FOR_PROBES the one for health probes. Retries while the port
 * is in use: during a rolling update, the old process may still have it. */
static enum ary_status start_when_free(struct serve *serve, bool is_for_probes,
				       const struct ary_server_options *options,
				       struct ary_error *err)
{
	const char *flag = is_for_probes ? "--probe-listen" : "--listen";
	struct ary_address bound;
	enum ary_status status;
	bool logged = false;

	do
		status = is_for_probes ? ary_probe_port_start(options, serve->api, &bound,
							      serve->probe_port, err)
				       : ary_server_start(options, serve->api, &bound,
							  &serve->server, err);
	while (status != ARY_OK && err->os_errno == EADDRINUSE &&
	       wait_for_release(serve, err, &logged));
	if (status != ARY_OK && err->os_errno == EADDRINUSE)
		return ary_fail(err, status, "%s; choose another port with %s, such as %s %u",
				err->text, flag, flag, options->listen.port % 65535 + 1U);
	if (status != ARY_OK)
		return status;
	bool is_v6 = strchr(bound.host, ':') != NULL;
	ary_diag(ARY_DIAG_INFO, is_for_probes ? "listening_for_probes" : "listening",
		 "address=%s%s%s:%u threads=%u connections_max=%u tls=%s", is_v6 ? "[" : "",
		 bound.host, is_v6 ? "]" : "", (unsigned)bound.port,
		 is_for_probes ? 1 : options->loops,
		 is_for_probes ? ARY_PROBE_CONNECTIONS_MAX
			       : ary_server_connections_max(serve->server),
		 !is_for_probes && options->credentials != NULL ? "true" : "false");
	return ARY_OK;
}

static enum ary_status start_server(struct serve *serve, const struct ary_fd_limits *limits,
				    struct ary_error *err)
{
	const struct ary_config *config = serve->config;
	struct ary_server_options options = {
		.listen = config->listen,
		.loops = (unsigned)config->threads,
		.connections_max = (unsigned)limits->connections,
		.surplus_max = limits->surplus,
		.lingering_max = limits->lingering,
		.cache_bytes_max = config->hot_bytes,
		.header_timeout_ms = config->header_timeout_ms,
		.body_timeout_ms = config->body_timeout_ms,
		.reply_timeout_ms = config->reply_timeout_ms,
		.idle_timeout_ms = config->idle_timeout_ms,
		.target_bytes_max = config->max_target_bytes,
		.header_bytes_max = config->max_header_bytes,
		.key_bytes_max = config->max_key_bytes,
		.header_fields_max = config->max_header_fields,
		.has_access_log = config->access_log,
		.credentials = serve->certificate.identity,
		.handshakes_max = limits->handshakes,
		.tls_connections_max = (unsigned)(limits->connections + limits->watchers) +
				       limits->surplus,
	};
	enum ary_status status = start_when_free(serve, false, &options, err);

	if (status != ARY_OK || *config->probe_listen.host == '\0')
		return status;
	if (*serve->probe_port != NULL)
		return ary_probe_port_attach(*serve->probe_port, serve->api, err);
	options.listen = config->probe_listen;
	return start_when_free(serve, true, &options, err);
}

static void show_replay(void *context, uint64_t done_bytes, uint64_t total_bytes)
{
	struct serve *serve = context;

	ary_api_set_progress(serve->api, done_bytes, total_bytes);
}

static void request_restart(void *context)
{
	struct serve *serve = context;

	atomic_store(&serve->must_restart, true);
	ary_signals_post(&serve->signals);
}

/* Called for a damaged record. Restarts the node in-process, as reopening repairs the store from
 * its peers. At most once in INTERVAL_MS: with bad RAM, every read could cause a restart. */
static void on_damage(void *context, const struct ary_error *err)
{
	static const uint64_t INTERVAL_MS = 600000;
	static _Atomic uint64_t next_ms;
	struct serve *serve = context;
	uint64_t now_ms = ary_command_now_ms();
	uint64_t due_ms = atomic_load(&next_ms);

	if (now_ms < due_ms ||
	    !atomic_compare_exchange_strong(&next_ms, &due_ms, now_ms + INTERVAL_MS))
		return;
	ary_diag_failure(ARY_DIAG_WARN, "damage_found", err);
	request_restart(serve);
}

static void on_failure(void *context, const struct ary_error *err)
{
	struct serve *serve = context;

	ary_diag_failure(ARY_DIAG_ERROR, "cluster_failed", err);
	atomic_store(ary_error_is_transient(err) ? &serve->must_back_off : &serve->has_failed,
		     true);
	request_restart(serve);
}

/* With --peers, waits until this node has joined the cluster and has a store to open. */
static enum ary_status join_cluster(struct serve *serve, struct ary_store_options *options)
{
	enum ary_status status = ARY_OK;

	if (serve->cluster == NULL)
		return ARY_OK;
	status = ary_cluster_join(serve->cluster, &serve->open_error);
	if (status == ARY_OK)
		ary_cluster_prepare(serve->cluster, options);
	return status;
}

/* A restart waits for whatever may pass. At its first start, a member waits for disk space. */
static bool is_worth_waiting(const struct serve *serve, const struct ary_error *err)
{
	return serve->was_open ? err->status == ARY_LOCKED || ary_error_is_transient(err)
			       : serve->is_member && ary_error_lacks_space(err);
}

/* Backoff: if ERR is worth waiting for, logs it unless *LOGGED, and waits as
 * long as the attempt took, within limits. Returns whether to retry; false after a signal. */
static bool back_off(struct serve *serve, const struct ary_error *err, uint64_t begun_ms,
		     bool *logged)
{
	uint64_t took_ms = ary_command_now_ms() - begun_ms;

	if (!is_worth_waiting(serve, err))
		return false;
	return pause_for(serve, ARY_DIAG_WARN, err,
			 ary_min_u64(ary_max_u64(took_ms, BACKOFF_MS), BACKOFF_MS_MAX), logged);
}

/* After a failed open, repairs the store or waits. Returns whether to retry the open. */
static bool can_open_again(struct serve *serve, uint64_t begun_ms, bool *logged)
{
	/* Repair a corrupt store from the peers, unless joining the cluster has failed. */
	if (serve->has_joined && serve->opened == ARY_CORRUPT && serve->cluster != NULL) {
		serve->opened = ary_cluster_heal(serve->cluster, &serve->open_error);
		serve->has_joined = serve->opened == ARY_OK;
		if (serve->has_joined)
			return true;
	}
	if (serve->opened == ARY_OK || serve->opened == ARY_CANCELLED)
		return false;
	if (back_off(serve, &serve->open_error, begun_ms, logged))
		return true;
	return serve->opened == ARY_LOCKED && wait_for_release(serve, &serve->open_error, logged);
}

/* The opener thread. Opens the store off the main thread, so that a signal can end the program
 * during a long recovery. */
static void open_store(void *context)
{
	struct serve *serve = context;
	struct ary_store_options options;
	uint64_t begun_ms;
	bool logged = false;

	ary_local_options(serve->config, &options);
	ary_cache_options_fill(serve->config, &options);
	options.create = true;
	options.progress = show_replay;
	options.progress_context = serve;
	do {
		begun_ms = ary_command_now_ms();
		serve->opened = serve->has_joined ? ARY_OK : join_cluster(serve, &options);
		serve->has_joined = serve->opened == ARY_OK;
		if (serve->has_joined)
			serve->opened = ary_store_open(&options, &serve->store, &serve->open_error);
		ary_api_set_locked_out(serve->api, serve->opened == ARY_LOCKED);
	} while (can_open_again(serve, begun_ms, &logged));
	if (serve->opened == ARY_OK)
		ary_served_options_record(serve->config);
	ary_signals_post(&serve->signals);
}

static enum ary_exit log_stopped(const struct serve *serve, bool closed)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "stopped", "dir=%s closed=%s",
		 ary_diag_quote(serve->config->dir, quoted), closed ? "true" : "false");
	return ARY_EXIT_OK;
}

/* Closes the probe port, unless a restart follows: /livez must pass during a restart. */
static void release_probe_port(struct serve *serve)
{
	struct ary_error err;

	if (*serve->probe_port == NULL || !atomic_load(&serve->must_restart)) {
		ary_probe_port_stop(*serve->probe_port);
		*serve->probe_port = NULL;
	} else if (ary_probe_port_detach(*serve->probe_port, &err) != ARY_OK) {
		ary_diag_failure(ARY_DIAG_WARN, "waiting", &err);
	}
}

/* Stops the server; clients get TIMEOUT_MS to finish. No request may still wait for a write. */
static void stop_server(struct serve *serve, uint64_t timeout_ms)
{
	ary_token_file_close(&serve->token_file);
	ary_certificate_close(&serve->certificate);
	if (ary_server_drain(serve->server, timeout_ms) != ARY_OK)
		ary_diag(ARY_DIAG_WARN, "requests_cut", "timeout_ms=%" PRIu64, timeout_ms);
	ary_server_stop(serve->server);
	serve->server = NULL;
	release_probe_port(serve);
}

/* Stops the server after a signal that came while the store was being opened. Closes the store if
 * the open ends within the shutdown timeout. Otherwise just exits, which is as safe as a crash. */
static enum ary_exit stop_opening(struct serve *serve)
{
	struct ary_error err;

	ary_api_set_draining(serve->api);
	if (serve->cluster != NULL)
		ary_cluster_cancel(serve->cluster);
	ary_server_quiesce(serve->server);
	stop_server(serve, serve->config->shutdown_timeout_ms);
	if (!ary_signals_wait_post(&serve->signals, serve->config->shutdown_timeout_ms)) {
		_Exit((int)log_stopped(serve, false));
	}
	ary_thread_join(&serve->opener);
	/* No store to close: the opener thread still waited for the lock, peers or resources. */
	if (serve->opened == ARY_LOCKED || serve->opened == ARY_CANCELLED ||
	    (serve->opened != ARY_OK && is_worth_waiting(serve, &serve->open_error)))
		return log_stopped(serve, true);
	if (serve->opened != ARY_OK)
		return fail("open_failed", &serve->open_error);
	/* Peers may be using the store already, so detach it from the cluster first. */
	if (serve->cluster != NULL) {
		serve->replica = ary_replica_clustered(serve->store, serve->cluster);
		ary_replica_close_gate(serve->replica);
		ary_replica_leave_cluster(serve->replica);
	}
	enum ary_status status = ary_store_close(serve->store, &err);
	ary_replica_destroy(serve->replica);
	return status == ARY_OK ? log_stopped(serve, true) : fail("close_failed", &err);
}

static enum ary_exit refuse_to_serve(struct serve *serve)
{
	enum ary_exit code = fail("open_failed", &serve->open_error);

	ary_api_set_draining(serve->api);
	ary_server_quiesce(serve->server);
	stop_server(serve, serve->config->shutdown_timeout_ms);
	return code;
}

static enum ary_exit stop_serving(struct serve *serve)
{
	uint64_t timeout_ms = serve->config->shutdown_timeout_ms;
	struct ary_error err;
	enum ary_status status;

	ary_api_set_draining(serve->api);
	ary_signals_pause(&serve->signals, serve->config->shutdown_delay_ms);
	uint64_t end_ms = ary_command_now_ms() + timeout_ms;
	/* From now on each reply closes its connection, so clients only finish their current
	 * request. Wait for request bodies before transferring leadership, because the upload of a
	 * large value does not survive a leader change. */
	ary_server_quiesce(serve->server);
	ary_server_await_quiet(serve->server, timeout_ms);
	ary_server_await_bodies(serve->server, ary_less_u64(end_ms, ary_command_now_ms()));
	if (serve->cluster != NULL) {
		ary_cluster_transfer_leadership(serve->cluster,
						ary_less_u64(end_ms, ary_command_now_ms()));
		ary_cluster_set_deadline(serve->cluster, timeout_ms);
	}
	ary_replica_close_gate(serve->replica);
	ary_cache_stop(serve->store);
	/* Wait for all pending writes, even past the timeout: their requests need a result. */
	while (ary_replica_drain(serve->replica, timeout_ms) != ARY_OK)
		ary_diag(ARY_DIAG_WARN, "drain_slow", "waited_ms=%" PRIu64, timeout_ms);
	uint64_t now_ms = ary_command_now_ms();
	/* The last replies were only just made, so give clients some time to read them. */
	stop_server(serve, ary_max_u64(end_ms > now_ms ? end_ms - now_ms : 0,
				       ary_min_u64(timeout_ms, LAST_REPLIES_MS)));
	ary_replica_leave_cluster(serve->replica);
	status = ary_store_close(serve->store, &err);
	ary_replica_destroy(serve->replica);
	if (status != ARY_OK)
		return fail("close_failed", &err);
	return log_stopped(serve, true);
}

static enum ary_exit run_store(struct serve *serve)
{
	struct ary_error err;
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "starting",
		 "dir=%s hint=\"requests get 503 until the store is open\"",
		 ary_diag_quote(serve->config->dir, quoted));
	if ((*serve->config->tokens != '\0' &&
	     ary_token_file_watch(&serve->token_file, serve->server, &err) != ARY_OK) ||
	    ary_certificate_watch(&serve->certificate, serve->server, &err) != ARY_OK ||
	    ary_thread_start(&serve->opener, "opener", open_store, serve, &err) != ARY_OK) {
		ary_server_quiesce(serve->server);
		stop_server(serve, serve->config->shutdown_timeout_ms);
		return fail("open_failed", &err);
	}
	/* A new cluster waits for its other nodes, and systemd must not wait for that. */
	if (serve->cluster != NULL)
		ary_announce_to_systemd();
	if (ary_signals_wait(&serve->signals))
		return stop_opening(serve);
	ary_thread_join(&serve->opener);
	if (serve->opened != ARY_OK)
		return refuse_to_serve(serve);
	ary_token_file_keep_copies(&serve->token_file);
	serve->replica = serve->cluster != NULL
				 ? ary_replica_clustered(serve->store, serve->cluster)
				 : ary_replica_solo(serve->store);
	ary_api_set_serving(serve->api, serve->replica);
	ary_announce_serving(serve->config, serve->api, serve->store);
	bool is_signalled = false;
	while (!is_signalled && !atomic_load(&serve->must_restart))
		is_signalled = ary_signals_wait(&serve->signals);
	if (!is_signalled && atomic_load(&serve->must_back_off))
		is_signalled = ary_signals_wait_signal(&serve->signals, BACKOFF_MS);
	if (is_signalled || atomic_load(&serve->has_failed))
		atomic_store(&serve->must_restart, false);
	serve->close_code = stop_serving(serve);
	return atomic_load(&serve->has_failed) ? ARY_EXIT_STORE : ARY_EXIT_OK;
}

/* With --peers, opens the peer port and starts connecting to the other nodes. */
static enum ary_status start_cluster(struct serve *serve, struct ary_error *err)
{
	static _Atomic uint64_t outdated_copies;
	struct ary_cluster_options *options = &serve->cluster_options;

	if (options->peers.count == 0)
		return ARY_OK;
	options->env = ary_env_posix();
	options->version = PACKAGE_VERSION;
	options->flight_bytes = ary_api_flight_bytes(serve->api);
	options->outdated_copies = &outdated_copies;
	options->must_reopen = request_restart;
	options->damaged = on_damage;
	options->failed = on_failure;
	options->context = serve;
	enum ary_status status;
	uint64_t begun_ms;
	bool logged = false;
	/* Retry, because another process may still hold this node's peer port. */
	do {
		begun_ms = ary_command_now_ms();
		status = ary_cluster_start(options, &serve->cluster, err);
	} while (status != ARY_OK &&
		 (back_off(serve, err, begun_ms, &logged) ||
		  (err->os_errno == EADDRINUSE && wait_for_release(serve, err, &logged))));
	if (status != ARY_OK)
		return status;
	struct ary_cluster_state state;
	ary_cluster_describe(serve->cluster, &state);
	serve->is_member = !state.is_forming;
	ary_api_set_cluster(serve->api, serve->cluster);
	return ARY_OK;
}

static enum ary_exit run_server(struct serve *serve)
{
	struct ary_fd_limits limits = ary_fd_limits_compute(serve->config);
	struct ary_error err;
	enum ary_exit code;

	serve->api = ary_serve_create_api(serve->config, &limits);
	if (*serve->config->tokens != '\0')
		ary_token_file_apply(&serve->token_file, serve->api);
	ary_exposure_warn(serve->config);
	bool is_connected = start_cluster(serve, &err) == ARY_OK;
	if (is_connected && start_server(serve, &limits, &err) == ARY_OK)
		code = run_store(serve);
	else if (ary_signals_wait_signal(&serve->signals, 0))
		code = log_stopped(serve, true);
	else
		code = fail(is_connected ? "listen_failed" : "cluster_failed", &err);
	ary_server_stop(serve->server);
	ary_cluster_stop(serve->cluster);
	serve->cluster = NULL;
	ary_token_file_close(&serve->token_file);
	ary_certificate_close(&serve->certificate);
	ary_api_destroy(serve->api);
	ary_signals_stop(&serve->signals);
	/* A signal cancels a restart, even if it came during the shutdown for that restart. */
	if (serve->signals.received)
		atomic_store(&serve->must_restart, false);
	/* A failure to close the store is ignored if a restart follows. */
	return code == ARY_EXIT_OK && !atomic_load(&serve->must_restart) ? serve->close_code : code;
}

/* Reads the files that the options --tls-cert, --tokens and --peer-key name. */
static enum ary_status open_files(struct serve *serve, struct ary_error *err)
{
	const struct ary_config *config = serve->config;
	enum ary_status status = ary_certificate_open(&serve->certificate, config, err);

	if (status != ARY_OK)
		return status;
	status = ary_secret_file_check("--tokens", config->tokens, err);
	if (status == ARY_OK && *config->tokens != '\0' &&
	    ary_token_file_open(&serve->token_file, config->tokens, config->dir, err) != ARY_OK)
		status = ary_error_wrap(err, ARY_INVALID, "--tokens %.160s", config->tokens);
	if (status == ARY_OK && *config->peers != '\0')
		status = ary_cluster_options_read(config, &serve->cluster_options, err);
	if (status == ARY_OK)
		return ARY_OK;
	ary_token_file_close(&serve->token_file);
	ary_certificate_close(&serve->certificate);
	return status;
}

/* Serves until a signal or a restart request (`must_restart`). On entry, *AGAIN says that this call
 * is a restart. On return, it says that a restart must follow. */
static enum ary_exit serve_once(const struct ary_config *config, struct ary_probe_port **probe_port,
				bool *again)
{
	struct serve serve = {
		.config = config,
		.probe_port = probe_port,
		.was_open = *again,
		.deadline_ms = ary_command_now_ms() + config->wait_lock_seconds * 1000,
	};
	struct ary_error err;
	bool logged = false;

	*again = false;
	if (ary_signals_start(&serve.signals, &err) != ARY_OK)
		return fail("start_failed", &err);
	while (open_files(&serve, &err) != ARY_OK) {
		/* In a restart, retry: the files were valid before, and may be half replaced. */
		if (serve.was_open && pause_for(&serve, ARY_DIAG_WARN, &err, BACKOFF_MS, &logged))
			continue;
		ary_signals_stop(&serve.signals);
		return serve.was_open ? log_stopped(&serve, true)
				      : ary_token_file_complain(config->tokens, &err);
	}
	enum ary_exit code = run_server(&serve);
	*again = code == ARY_EXIT_OK && atomic_load(&serve.must_restart);
	return code;
}

enum ary_exit ary_cmd_serve(const struct ary_config *config)
{
	struct ary_config own = *config;
	struct ary_probe_port *probe_port = NULL;
	struct ary_error err;
	bool again = false;

	ary_ignored_variables_warn(config);
	ary_cluster_options_warn(config);
	if (ary_exposure_check(&own, &err) != ARY_OK ||
	    ary_cache_options_apply(&own, &err) != ARY_OK ||
	    ary_config_check_history_max(&own, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_USAGE, "%s", err.text);
	struct ary_memory_monitor *monitor = ary_memory_monitor_start(config);
	enum ary_exit code = serve_once(&own, &probe_port, &again);
	while (again)
		code = serve_once(&own, &probe_port, &again);
	ary_probe_port_stop(probe_port);
	ary_memory_monitor_stop(monitor);
	return code;
}
