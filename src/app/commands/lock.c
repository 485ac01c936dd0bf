/* SPDX-License-Identifier: MIT */
/* The command lock: runs a command under a lease. This process sends the requests, and a supervisor
 * process (env/supervisor) enforces the lease's deadline. So a request that hangs delays nothing.
 *
 * The server counts the TTL from when it gets a request. This client counts from before it sends
 * the request, so its deadline is the earlier one.
 *
 * The command gets the variables of ary_endpoint_put_variables, and these:
 *
 *   ARYAVARTH_LOCK_ID    the holder's ID, for fenced writes: PUT /keys/KEY?ID=...&fence
 *   ARYAVARTH_LOCK_SEQ   the revision of the acquisition: a fencing token for other systems */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/client/lease.h"
#include "app/client/local.h"
#include "app/command.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/number.h"
#include "env/input.h"
#include "env/supervisor/supervisor.h"

enum {
	/* Percentages of the TTL, counted from the last request that was confirmed. The command
	 * gets SIGTERM at the deadline. The time after SIGKILL allows for clocks of different
	 * speed. */
	RENEW_PERCENT = 33,
	DEADLINE_PERCENT = 90,
	KILL_PERCENT = 98,
	/* From SIGTERM to SIGKILL, if the server says that the lock is lost, and for the processes
	 * that an interrupted command leaves behind. KILL_PERCENT may come first. */
	GRACE_MS_MAX = 10000,
	REQUEST_MS_MAX = 10000,
	/* For this long, the release retries failures, and the acquisition may go on after --wait
	 * to learn its outcome. That outlasts a failover. */
	RETRY_MS = 5000,
	POLL_SECONDS_MAX = 20,
	BACKOFF_MS_MIN = 10,
	BACKOFF_MS_MAX = 1000,
};

#define NOT_RENEWED "no renewal was confirmed in time"

struct lock {
	const struct ary_config *config;
	struct ary_lease lease;
	uint64_t ttl_ms;
	uint64_t request_ms;   /* the timeout of a request at one address */
	uint64_t confirmed_ms; /* when the last confirmed acquisition or renewal was sent */
	uint64_t stop_ms;      /* requests are aborted at this time */
	uint64_t pause_ms;     /* of the next backoff */
	bool may_hold;	       /* an acquisition had an unknown outcome */
	struct ary_error err;
};

static bool should_stop(void *context)
{
	const struct lock *lock = context;

	return ary_supervisor_wait(0) || ary_supervisor_now_ms() >= lock->stop_ms;
}

static uint64_t ms_until(uint64_t time_ms)
{
	uint64_t now_ms = ary_supervisor_now_ms();

	return time_ms > now_ms ? time_ms - now_ms : 0;
}

/* Returns the time when PERCENT of the lock's TTL have passed. */
static uint64_t time_at(const struct lock *lock, unsigned percent)
{
	return lock->confirmed_ms + lock->ttl_ms / 100 * percent;
}

/* Exponential backoff. Returns whether another request should follow. */
static bool back_off(struct lock *lock)
{
	(void)ary_supervisor_wait(ary_min_u64(lock->pause_ms, ms_until(lock->stop_ms)));
	lock->pause_ms =
		ary_min_u64(2 * lock->pause_ms, ary_min_u64(BACKOFF_MS_MAX, lock->ttl_ms / 10));
	return !should_stop(lock);
}

/* Sends REQUEST, and sets the lock's `err`. IS_RETRY: `err` says why the request before has failed.
 * That reason stays if should_stop aborts this request. */
static enum ary_status send_request(struct lock *lock,
				    enum ary_status (*request)(struct ary_lease *,
							       struct ary_error *),
				    bool is_retry)
{
	struct ary_error err;
	enum ary_status status = request(&lock->lease, &err);

	if (status != ARY_OK && !(is_retry && lock->lease.transfer.was_stopped))
		lock->err = err;
	return status;
}

/* Whether the last request may succeed later: the node has failed, or a rate limit was exceeded. */
static bool is_temporary(const struct lock *lock)
{
	return lock->lease.transfer.has_node_failed || lock->lease.transfer.status == 429;
}

/* Returns RETRY_MS, and the time that frozen nodes may take before each address had its turn. */
static uint64_t retry_ms(const struct lock *lock)
{
	return RETRY_MS + ary_transfer_failover_ms(&lock->lease.server);
}

/* ---- Acquiring ---- */

/* Waits until the lock is free, but not beyond UNTIL_MS. */
static void await_release(struct lock *lock, uint64_t until_ms)
{
	uint64_t begun_ms = ary_supervisor_now_ms();
	uint64_t left_ms = ms_until(until_ms);
	uint64_t poll_ms = ary_min_u64(left_ms, POLL_SECONDS_MAX * UINT64_C(1000));

	lock->stop_ms = until_ms;
	lock->lease.server.timeout_ms = 1 + ary_min_u64(left_ms, poll_ms + REQUEST_MS_MAX);
	ary_lease_await(&lock->lease, (unsigned)((poll_ms + 999) / 1000));
	lock->lease.server.timeout_ms = lock->request_ms;
	/* A poll that returns at once, as behind a proxy that drops Prefer, must not spin. */
	if (ary_supervisor_now_ms() - begun_ms < lock->pause_ms)
		(void)back_off(lock);
	else
		lock->pause_ms = BACKOFF_MS_MIN;
}

/* Tries to acquire the lock, and retries a node's failures until UNTIL_MS. After that, only an
 * unknown outcome is retried. IS_FIRST: no server has been reached yet, so an unreachable address
 * is probably wrong. */
static enum ary_status try_acquire(struct lock *lock, uint64_t until_ms, bool is_first)
{
	for (unsigned retries = 0;; retries++) {
		enum ary_status status;

		lock->confirmed_ms = ary_supervisor_now_ms();
		/* A request that begins in time may finish: an abort makes its outcome unknown. */
		if (retries == 0 || !lock->may_hold || lock->confirmed_ms < until_ms)
			lock->stop_ms = ary_max_u64(until_ms, lock->confirmed_ms + retry_ms(lock));
		status = send_request(lock, ary_lease_acquire, retries > 0);
		lock->may_hold = lock->may_hold || status == ARY_UNCERTAIN;
		is_first = is_first && status == ARY_IO;
		if (!lock->may_hold)
			lock->stop_ms = until_ms;
		if (!is_temporary(lock) || is_first || !back_off(lock))
			return status;
		if (retries == 0)
			ary_warn("%s; trying again", lock->err.text);
	}
}

/* Waits for the lock, and acquires it. Fails with LOCKED when --wait is over. */
static enum ary_status acquire(struct lock *lock)
{
	uint64_t until_ms = ary_supervisor_now_ms() + lock->config->lock_wait_seconds * 1000;
	enum ary_status status = try_acquire(lock, until_ms, true);

	if (status == ARY_LOCKED && ms_until(until_ms) > 0 && ary_is_terminal(2))
		ary_warn("%s; waiting", lock->err.text);
	while (status == ARY_LOCKED && ms_until(until_ms) > 0) {
		await_release(lock, until_ms);
		if (should_stop(lock))
			break;
		status = try_acquire(lock, until_ms, false);
	}
	return status;
}

/* ---- Holding and releasing ---- */

/* Renews the lock, with retries until the deadline or the command's end. Fails with LOCKED if the
 * server says that the lock is lost. */
static enum ary_status renew(struct lock *lock)
{
	struct ary_error err;

	lock->pause_ms = BACKOFF_MS_MIN;
	do {
		uint64_t sent_ms = ary_supervisor_now_ms();
		enum ary_status status = ary_lease_renew(&lock->lease, &err);

		if (status == ARY_OK) {
			lock->confirmed_ms = sent_ms;
			return ARY_OK;
		}
		if (status == ARY_LOCKED)
			return ary_fail(&lock->err, status, "%s", err.text);
		/* A request that should_stop has aborted says less than the one before. */
		if (!lock->lease.transfer.was_stopped)
			(void)ary_fail(&lock->err, status, NOT_RENEWED ": %s", err.text);
	} while (back_off(lock));
	return ARY_CANCELLED;
}

static struct ary_supervisor_deadline deadline_of(const struct lock *lock)
{
	return (struct ary_supervisor_deadline){.term_ms = time_at(lock, DEADLINE_PERCENT),
						.kill_ms = time_at(lock, KILL_PERCENT)};
}

/* Keeps the lock until the command has ended, or the lock is lost. */
static void keep(struct lock *lock)
{
	enum ary_status status = ARY_OK;

	while (status == ARY_OK) {
		(void)ary_fail(&lock->err, ARY_IO, "%.100s: " NOT_RENEWED,
			       lock->lease.server.url.base);
		lock->stop_ms = time_at(lock, DEADLINE_PERCENT);
		ary_supervisor_set_deadline(deadline_of(lock));
		(void)ary_supervisor_wait(ms_until(time_at(lock, RENEW_PERCENT)));
		status = should_stop(lock) ? ARY_CANCELLED : renew(lock);
	}
	if (status == ARY_LOCKED)
		ary_supervisor_set_deadline((struct ary_supervisor_deadline){
			.term_ms = 0,
			.kill_ms = ary_min_u64(time_at(lock, KILL_PERCENT),
					       ary_supervisor_now_ms() + GRACE_MS_MAX),
		});
}

/* Releases the lock. Returns false if the server shows that the lock was lost before its time. */
static bool release(struct lock *lock)
{
	bool may_be_released = false;
	bool is_retry = false;
	enum ary_status status;

	lock->stop_ms = ary_supervisor_now_ms() + ary_min_u64(retry_ms(lock), lock->ttl_ms);
	lock->pause_ms = BACKOFF_MS_MIN;
	do {
		status = send_request(lock, ary_lease_release, is_retry);
		is_retry = true;
		may_be_released = may_be_released || status == ARY_UNCERTAIN;
	} while (is_temporary(lock) && back_off(lock));
	if (status == ARY_LOCKED)
		return may_be_released || ms_until(time_at(lock, DEADLINE_PERCENT)) == 0;
	if (status != ARY_OK)
		ary_warn("the lock may stay until its TTL ends: %s", lock->err.text);
	return true;
}

/* Runs the command NAME under the lock, which this client holds, and releases the lock. */
static enum ary_exit hold(struct lock *lock, const char *name)
{
	char variable[ARY_SUPERVISOR_VARIABLE_BYTES] = "";
	struct ary_supervisor_result result;

	snprintf(variable, sizeof(variable), "ARYAVARTH_LOCK_SEQ=%" PRIu64, lock->lease.seq);
	ary_supervisor_start(deadline_of(lock), variable);
	keep(lock);
	result = ary_supervisor_result();
	if (result.denied_pid != 0)
		return ary_complain(ARY_EXIT_STORE,
				    "lock lost, but the command may still run (no permission to "
				    "signal process %d): %s",
				    result.denied_pid,
				    result.end == ARY_SUPERVISOR_KILLED
					    ? "the supervisor process was killed"
					    : lock->err.text);
	if (result.end == ARY_SUPERVISOR_EXPIRED)
		return ary_complain(ARY_EXIT_STORE, "lock lost, command terminated: %s",
				    lock->err.text);
	if (result.end == ARY_SUPERVISOR_KILLED)
		return ary_complain(ARY_EXIT_STORE,
				    "the supervisor process was killed, and the command with it; "
				    "the lock stays until its TTL ends");
	if (result.end == ARY_SUPERVISOR_NOT_STARTED) {
		(void)ary_fail_errno(&lock->err, result.os_errno, "cannot run '%.100s'", name);
		ary_warn("%s", lock->err.text);
	}
	if (!release(lock))
		return ary_complain(ARY_EXIT_STORE, "lock lost while the command ran: %s",
				    lock->err.text);
	return (enum ary_exit)result.code;
}

static enum ary_exit run(struct lock *lock, const char *name)
{
	enum ary_status status;
	enum ary_exit code;
	int number;

	/* Between a renewal's time and the deadline, each address must get its turn. */
	lock->request_ms = lock->ttl_ms / 100 * (DEADLINE_PERCENT - RENEW_PERCENT) /
			   lock->lease.server.addresses.count;
	lock->request_ms = ary_min_u64(1 + lock->request_ms, REQUEST_MS_MAX);
	lock->lease.server.timeout_ms = lock->request_ms;
	lock->stop_ms = UINT64_MAX;
	ary_endpoint_prefetch(&lock->lease.server, should_stop, lock);
	status = acquire(lock);
	number = ary_supervisor_take_signal();
	if (number != 0)
		code = (enum ary_exit)(128 + number);
	else if (status == ARY_OK)
		return hold(lock, name);
	else if (status == ARY_LOCKED)
		code = ary_console_miss("Lock is held", lock->lease.key);
	else
		code = ary_local_refused(&lock->err);
	if (status == ARY_OK || (lock->may_hold && status != ARY_LOCKED))
		(void)release(lock);
	return code;
}

/* Starts the supervisor of the command WORDS, which has COUNT words. */
static enum ary_status prepare(struct lock *lock, const char *const *words, size_t count)
{
	struct ary_supervisor_options options = {
		.grace_ms = ary_min_u64(lock->ttl_ms, GRACE_MS_MAX),
	};
	struct ary_buf variables = {.size = 0};
	const char **terminated = ary_alloc((count + 1) * sizeof(*terminated));
	enum ary_status status = ary_lease_make_id(&lock->lease, &lock->err);

	memcpy(terminated, words, count * sizeof(*terminated));
	terminated[count] = NULL;
	if (status == ARY_OK &&
	    !(ary_endpoint_put_variables(lock->config, &variables) &&
	      ary_buf_printf(&variables, "ARYAVARTH_LOCK_ID=%s%c", lock->lease.id, '\0')))
		status = ary_fail(&lock->err, ARY_NO_MEMORY, "out of memory");
	options.words = terminated;
	options.variables = ary_buf_view(&variables);
	if (status == ARY_OK)
		status = ary_supervisor_open(&options, &lock->err);
	ary_buf_release(&variables);
	free(terminated);
	return status;
}

enum ary_exit ary_cmd_lock(const struct ary_config *config)
{
	struct lock lock = {
		.config = config,
		.lease = {.key = ary_bytes_of(config->arguments[0]),
			  .ttl_seconds = config->lock_ttl_seconds,
			  .should_stop = should_stop,
			  .context = &lock},
		.ttl_ms = config->lock_ttl_seconds * 1000,
		.pause_ms = BACKOFF_MS_MIN,
	};
	/* In `lock -- -KEY -- COMMAND`, the second -- is an argument. */
	size_t first = strcmp(config->arguments[1], "--") == 0 ? 2 : 1;
	enum ary_exit code;

	if (lock.lease.key.size == 0)
		return ary_complain(ARY_EXIT_USAGE, "a key has at least one byte");
	if (first == config->argument_count)
		return ary_complain(ARY_EXIT_USAGE, "the command is missing");
	/* The supervisor starts first, so that the command inherits no connection. */
	if (prepare(&lock, config->arguments + first, config->argument_count - first) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", lock.err.text);
	if (ary_lease_open(config, &lock.lease, &lock.err) == ARY_OK) {
		code = run(&lock, config->arguments[first]);
		ary_lease_close(&lock.lease);
	} else {
		code = ary_complain(ARY_EXIT_STORE, "%s", lock.err.text);
	}
	ary_supervisor_close();
	return code;
}
