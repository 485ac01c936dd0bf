/* SPDX-License-Identifier: MIT */
#include "api/proxy/failover.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/proxy/addresses.h"
#include "api/proxy/proxy_headers.h"
#include "api/proxy/spares.h"
#include "api/proxy/verdict.h"
#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "env/thread.h"

struct ary_failover {
	struct ary_upstream ops; /* must be first */
	struct ary_upstream *transport;
	struct ary_env *env;
	struct ary_addresses *addresses;
	struct ary_spares jobs;
	struct ary_mutex lock; /* serializes the writers of `stats.durations` */
	struct ary_failover_stats stats;
};

/* A request with its attempts. One thread at a time owns it, as upstream.h describes. */
struct job {
	struct ary_upstream_request request; /* must be first */
	struct ary_failover *failover;
	uint64_t store; /* the shard ID; 0: unknown */
	/* The addresses in `request.route`, where a NUL follows each, in the order of the attempts.
	 * The first `submit` sets them. */
	const char *urls[ARY_PLACEMENT_URLS_MAX];
	size_t count;
	size_t tried;
	struct ary_upstream_request *attempt; /* owned; NULL: there is none */
	bool is_ping;			      /* `attempt` only asks whether the address replies */
	/* owned: the first attempt that has ended with `past-not-kept`; NULL: there is none */
	struct ary_upstream_request *forgotten;
	uint64_t submitted_ns;
	bool has_woken;
	bool has_outcome;
	struct ary_buf failures; /* text: how each address has failed */
	enum ary_problem_kind problem;
	bool have_all_failed; /* there were several addresses, and `failures` has them all */
};

static struct job *job_of(struct ary_upstream_request *request)
{
	return (struct job *)(void *)request;
}

static const struct job *const_job_of(const struct ary_upstream_request *request)
{
	return (const struct job *)(const void *)request;
}

/* ---- Metrics and health ---- */

static void count_outcome(struct job *job, enum ary_failover_outcome outcome)
{
	struct ary_failover *failover = job->failover;

	if (job->has_outcome)
		return;
	job->has_outcome = true;
	atomic_fetch_add(&failover->stats.requests[outcome], 1);
	if (job->request.is_endless || outcome == ARY_FAILOVER_CANCELLED)
		return;
	uint64_t duration_ns = ary_monotonic_ns(failover->env) - job->submitted_ns;
	ary_mutex_lock(&failover->lock);
	ary_histogram_add(&failover->stats.durations, duration_ns);
	ary_mutex_unlock(&failover->lock);
}

static enum ary_failover_outcome outcome_of(enum ary_status status, bool has_failed)
{
	if (status == ARY_UNCERTAIN)
		return ARY_FAILOVER_UNCERTAIN;
	if (has_failed)
		return ARY_FAILOVER_FAILED;
	return status == ARY_OK ? ARY_FAILOVER_REPLIED : ARY_FAILOVER_CANCELLED;
}

static void note_failure(struct job *job, const struct ary_verdict *verdict)
{
	struct ary_failover *failover = job->failover;
	char quoted[ARY_DIAG_QUOTED_BYTES];

	if (ary_addresses_note_failure(failover->addresses, job->store, job->urls[job->tried - 1],
				       job->attempt->status != 0, ary_monotonic_ms(failover->env)))
		ary_diag(ARY_DIAG_WARN, "address_failed", "shard=%" PRIu64 " error=%s", job->store,
			 ary_diag_quote(verdict->error.text, quoted));
	job->problem = job->tried == 1 || job->problem == verdict->problem
			       ? verdict->problem
			       : ARY_PROBLEM_SHARD_UNREACHABLE;
	/* Without memory, the list lacks this address. */
	bool fits = ary_buf_printf(&job->failures, "%s%s", job->tried > 1 ? "; " : "",
				   verdict->error.text);
	(void)fits;
}

/* ---- Attempts ---- */

static bool append_line(struct ary_buf *out, const char *name, struct ary_bytes value)
{
	return ary_buf_append(out, ary_bytes_of(name)) && ary_buf_append(out, value) &&
	       ary_buf_append_nul(out);
}

/* Appends the headers of an attempt at an address with PATH to OUT.
 *
 * PATH is sent as X-Forwarded-Prefix. So the paths in the reply always begin with it, whether or
 * not a gateway in front of that shard sets the header too.
 *
 * A body of several chunks cannot be sent twice. So it waits for 100 Continue if there is another
 * address, and a refusal then comes before the body. An empty Expect keeps libcurl from waiting. */
static bool append_fields(const struct job *job, struct ary_bytes path, struct ary_buf *out)
{
	enum { OWN_BYTES = 128 };
	const struct ary_buf *fields = &job->request.fields;
	uint8_t digits[ARY_U64_DIGITS_MAX];
	const struct ary_bytes store = {digits, ary_format_u64(job->store, digits)};
	bool waits = !job->request.is_last && job->count > 1;
	bool fits = ary_buf_reserve(out, fields->size + path.size + OWN_BYTES) &&
		    (path.size == 0 || append_line(out, "X-Forwarded-Prefix: /", path)) &&
		    ary_buf_append(out, ary_buf_view(fields));

	if (fits && job->store != 0)
		fits = append_line(out, "Aryavarth-Store: ", store) &&
		       append_line(out, "Aryavarth-Store-Passes: ",
				   ary_proxy_headers_find(fields, "Aryavarth-Passes"));
	return fits && append_line(out, "Expect:", ary_bytes_of(waits ? " 100-continue" : ""));
}

/* A ping has none of the client's headers. The transport needs one, and sends no empty Expect. */
static bool compose_ping(const struct job *job, struct ary_upstream_request *attempt)
{
	attempt->method = ARY_GET;
	attempt->timeout_ms = job->tried < job->count ? ARY_FAILOVER_PING_MS
						      : ARY_FAILOVER_TIMEOUT_MS;
	return append_line(&attempt->target, "/livez", ary_bytes_of("")) &&
	       append_line(&attempt->fields, "Expect:", ary_bytes_of(""));
}

static bool compose_request(const struct job *job, struct ary_bytes path,
			    struct ary_upstream_request *attempt)
{
	const struct ary_upstream_request *request = &job->request;

	attempt->method = request->method;
	attempt->is_read_post = request->is_read_post;
	attempt->is_waiter = request->is_waiter;
	attempt->has_body = request->has_body;
	attempt->body_bytes = request->body_bytes;
	attempt->timeout_ms = request->timeout_ms;
	attempt->is_last_attempt = job->tried == job->count;
	return ary_buf_append(&attempt->target, ary_buf_view(&request->target)) &&
	       append_fields(job, path, &attempt->fields);
}

/* Replaces the attempt of JOB by one for its current address. False: out of memory. */
static bool prepare_attempt(struct job *job)
{
	struct ary_upstream *transport = job->failover->transport;
	struct ary_upstream_request *request = &job->request, *attempt;
	struct ary_bytes url = ary_bytes_of(job->urls[job->tried - 1]);
	struct ary_bytes path = ary_proxy_headers_path(url);

	if (job->attempt != NULL)
		transport->destroy(job->attempt);
	attempt = job->attempt = transport->create(transport);
	if (attempt == NULL)
		return false;
	attempt->is_endless = request->is_endless;
	request->url.size = 0;
	return append_line(&request->url, "", url) && append_line(&attempt->url, "", url) &&
	       ary_buf_append(&attempt->target, ary_bytes_of(path.size > 0 ? "/" : "")) &&
	       ary_buf_append(&attempt->target, path) &&
	       (job->is_ping ? compose_ping(job, attempt) : compose_request(job, path, attempt));
}

static void on_wake(void *context);

/* Gives the current turn of JOB to its attempt. JOB may be freed when this returns. */
static void submit_attempt(struct job *job)
{
	struct ary_upstream_request *attempt = job->attempt;

	if (!job->is_ping)
		attempt->chunk = job->request.chunk;
	attempt->is_last = job->is_ping || job->request.is_last;
	attempt->client_fd = job->request.client_fd;
	attempt->call = job->has_woken ? NULL : job->request.call;
	attempt->grant = job->request.grant;
	attempt->wake = on_wake;
	attempt->wake_context = job;
	attempt->upstream->submit(attempt);
}

static void wake(struct job *job)
{
	job->has_woken = true;
	job->request.wake(job->request.wake_context);
}

/* Whether JOB is a write whose client has left during the earlier attempts. */
static bool is_abandoned(const struct job *job)
{
	const struct ary_upstream_request *request = &job->request;

	return job->attempt != NULL && request->call != NULL && !ary_upstream_is_read(request) &&
	       ary_call_is_abandoned(request->call,
				     (ary_monotonic_ns(job->failover->env) - job->submitted_ns) /
					     1000000);
}

static void start_attempt(struct job *job)
{
	if (is_abandoned(job)) {
		(void)ary_fail(&job->request.error, ARY_IO,
			       "the client disconnected before the shard could get this write");
	} else if (prepare_attempt(job)) {
		submit_attempt(job);
		return;
	} else {
		(void)ary_fail(&job->request.error, ARY_NO_MEMORY, "no memory for a request");
	}
	job->request.is_done = true;
	wake(job);
}

static void try_next(struct job *job)
{
	struct ary_failover *failover = job->failover;
	const char *url = job->urls[job->tried++];

	job->is_ping = job->count > 1 && !ary_upstream_is_read(&job->request) &&
		       ary_addresses_is_silent(failover->addresses, job->store, url,
					       ary_monotonic_ms(failover->env));
	start_attempt(job);
}

static void swap(struct ary_buf *a, struct ary_buf *b)
{
	struct ary_buf before = *a;

	*a = *b;
	*b = before;
}

/* Moves the reply, as far as it has arrived, from the attempt to the request of JOB. */
static void take_reply(struct job *job)
{
	struct ary_upstream_request *request = &job->request, *attempt = job->attempt;

	if (request->status == 0)
		swap(&request->head, &attempt->head);
	swap(&request->body, &attempt->body);
	attempt->body.size = 0;
	request->status = attempt->status;
	request->is_done = attempt->is_done;
	request->error = attempt->error;
}

static void fail_all(struct job *job)
{
	job->have_all_failed = ary_buf_append_nul(&job->failures);
	job->request.is_done = true;
	(void)ary_fail(&job->request.error, ARY_IO, "%s",
		       job->have_all_failed ? (const char *)job->failures.data
					    : "no address of the shard works");
}

/* Makes the first 410 the current attempt of JOB again. */
static void return_to_forgotten(struct job *job)
{
	job->attempt->upstream->destroy(job->attempt);
	job->attempt = job->forgotten;
	job->forgotten = NULL;
	swap(&job->request.url, &job->attempt->url);
}

/* Acts on the VERDICT of the current attempt: starts the next one, or wakes the owner of JOB. */
static void conclude(struct job *job, const struct ary_verdict *verdict)
{
	bool lacks_history = verdict->lacks_history && job->attempt->is_done;
	bool has_failed = verdict->has_failed;
	bool may_go_on = (lacks_history || (has_failed && verdict->may_repeat)) && !job->has_woken;

	if (may_go_on && job->tried < job->count) {
		if (lacks_history && job->forgotten == NULL) {
			job->forgotten = job->attempt;
			job->attempt = NULL;
		}
		atomic_fetch_add(&job->failover->stats.failovers, 1);
		try_next(job);
		return;
	}
	if (may_go_on && job->forgotten != NULL) {
		return_to_forgotten(job);
		has_failed = false;
	}
	if (may_go_on && has_failed && job->count > 1)
		fail_all(job);
	else
		take_reply(job);
	count_outcome(job, outcome_of(job->request.error.status, has_failed));
	wake(job);
}

static void on_wake(void *context)
{
	struct job *job = context;
	const struct ary_upstream_request *attempt = job->attempt;
	struct ary_verdict verdict = {.has_failed = false};

	if (job->is_ping && attempt->error.status == ARY_OK) {
		job->is_ping = false;
		start_attempt(job);
		return;
	}
	if (!attempt->is_last && !attempt->is_done) {
		wake(job);
		return;
	}
	if (!job->has_outcome || attempt->error.status != ARY_OK)
		ary_verdict_judge(attempt, &verdict);
	if (verdict.has_failed)
		note_failure(job, &verdict);
	else if (!job->has_outcome && attempt->error.status == ARY_OK && job->count > 1)
		ary_addresses_note_success(job->failover->addresses, job->store,
					   job->urls[job->tried - 1],
					   ary_monotonic_ms(job->failover->env));
	conclude(job, &verdict);
}

/* ---- The upstream client ---- */

static struct ary_upstream_request *create(struct ary_upstream *ops)
{
	struct ary_failover *failover = (struct ary_failover *)(void *)ops;
	struct job *job = job_of(ary_spares_get(&failover->jobs));

	if (job == NULL)
		return NULL;
	job->failover = failover;
	job->request.upstream = ops;
	return &job->request;
}

static void submit(struct ary_upstream_request *request)
{
	struct job *job = job_of(request);

	if (!job->has_outcome)
		job->submitted_ns = ary_monotonic_ns(job->failover->env);
	if (job->tried > 0) {
		submit_attempt(job);
		return;
	}
	for (size_t at = 0; at < request->route.size; at += strlen(job->urls[job->count++]) + 1)
		job->urls[job->count] = (const char *)request->route.data + at;
	if (job->count > 1)
		ary_addresses_sort(job->failover->addresses, job->store, job->urls, job->count);
	atomic_fetch_add(&job->failover->stats.in_flight, 1);
	try_next(job);
}

static void destroy(struct ary_upstream_request *request)
{
	struct job *job = job_of(request);

	if (job->tried > 0) {
		count_outcome(job, ARY_FAILOVER_CANCELLED);
		atomic_fetch_sub(&job->failover->stats.in_flight, 1);
	}
	if (job->attempt != NULL)
		job->attempt->upstream->destroy(job->attempt);
	if (job->forgotten != NULL)
		job->forgotten->upstream->destroy(job->forgotten);
	ary_buf_release(&job->failures);
	ary_spares_put(&job->failover->jobs, request);
}

struct ary_failover *ary_failover_create(struct ary_env *env, struct ary_upstream *transport)
{
	struct ary_failover *failover = ARY_NEW(struct ary_failover);

	failover->ops = (struct ary_upstream){create, submit, destroy};
	failover->transport = transport;
	failover->env = env;
	failover->addresses = ary_addresses_create();
	ary_spares_init(&failover->jobs, sizeof(struct job));
	ary_mutex_init(&failover->lock);
	return failover;
}

void ary_failover_destroy(struct ary_failover *failover)
{
	if (failover == NULL)
		return;
	ary_addresses_destroy(failover->addresses);
	ary_spares_release(&failover->jobs);
	ary_mutex_release(&failover->lock);
	free(failover);
}

struct ary_upstream *ary_failover_upstream(struct ary_failover *failover)
{
	return &failover->ops;
}

const struct ary_failover_stats *ary_failover_stats(const struct ary_failover *failover)
{
	return &failover->stats;
}

bool ary_failover_set_route(struct ary_upstream_request *outgoing,
			    const struct ary_placement *placement)
{
	struct job *job = job_of(outgoing);
	bool fits = append_line(&outgoing->route, "", ary_placement_url(placement, 0));

	job->store = placement->store;
	for (size_t i = 1; fits && i < ARY_PLACEMENT_URLS_MAX; i++) {
		struct ary_bytes url = ary_placement_url(placement, i);

		fits = url.size == 0 || append_line(&outgoing->route, "", url);
	}
	return fits;
}

bool ary_failover_copy_route(struct ary_upstream_request *outgoing,
			     const struct ary_upstream_request *other)
{
	struct job *job = job_of(outgoing);

	job->store = const_job_of(other)->store;
	return ary_buf_append(&outgoing->route, ary_buf_view(&other->route));
}

enum ary_problem_kind ary_failover_explain(const struct ary_upstream_request *outgoing,
					   const char **detail_out)
{
	const struct job *job = const_job_of(outgoing);

	*detail_out = job->have_all_failed ? (const char *)job->failures.data
					   : outgoing->error.text;
	return job->have_all_failed ? job->problem : ARY_PROBLEM_SHARD_UNREACHABLE;
}
