/* SPDX-License-Identifier: MIT */
#include "net/tls/terminator.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "env/env.h"
#include "net/tls/terminator_private.h"

/* The default for how many bytes one session key encrypts. It is low enough that a client should
 * never need to ask for a key update. */
static const uint64_t KEY_BYTES_MAX = UINT64_C(1) << 36;

/* Workers look at each other, so all are initialized before the first one runs. */
static enum ary_status start_workers(struct ary_tls_terminator *tls, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	while (tls->worker_count < tls->options.threads && status == ARY_OK) {
		status = ary_tls_worker_init(&tls->workers[tls->worker_count], tls, err);
		tls->worker_count += status == ARY_OK;
	}
	for (unsigned i = 0; i < tls->worker_count && status == ARY_OK; i++)
		status = ary_thread_start(&tls->workers[i].thread, "tls", ary_tls_worker_run,
					  &tls->workers[i], err);
	return status;
}

static void wake_workers(struct ary_tls_terminator *tls)
{
	for (unsigned i = 0; i < tls->worker_count; i++)
		ary_wake_signal(&tls->workers[i].poller.wake);
}

enum ary_status ary_tls_terminator_start(const struct ary_tls_terminator_options *options,
					 struct ary_tls_terminator **out, struct ary_error *err)
{
	struct ary_tls_terminator *tls =
		ary_alloc(sizeof(*tls) + options->threads * sizeof(tls->workers[0]));

	ARY_CHECK(options->threads > 0);
	tls->options = *options;
	if (options->key_bytes_max == 0)
		tls->options.key_bytes_max = KEY_BYTES_MAX;
	tls->credentials = ary_tls_credentials_ref(options->credentials);
	tls->acceptor = &tls->workers[0];
	tls->stop_ms = UINT64_MAX;
	ary_mutex_init(&tls->mutex);
	ary_cond_init(&tls->followed);
	enum ary_status status = start_workers(tls, err);
	if (status != ARY_OK) {
		ary_tls_terminator_stop(tls, 0);
		return status;
	}
	*out = tls;
	return ARY_OK;
}

void ary_tls_terminator_set_credentials(struct ary_tls_terminator *tls,
					struct ary_tls_credentials *credentials)
{
	ary_mutex_lock(&tls->mutex);
	ary_tls_credentials_unref(tls->credentials);
	tls->credentials = credentials;
	ary_mutex_unlock(&tls->mutex);
}

/* Returns when all workers are in PHASE. */
static void enter_phase(struct ary_tls_terminator *tls, enum ary_tls_phase phase)
{
	if (tls->phase >= phase)
		return;
	tls->phase = phase;
	wake_workers(tls);
	ary_mutex_lock(&tls->mutex);
	while (tls->followed_count < tls->worker_count)
		ary_cond_wait(&tls->followed, &tls->mutex);
	tls->followed_count = 0;
	ary_mutex_unlock(&tls->mutex);
	if (tls->options.backlog_ms != NULL)
		*tls->options.backlog_ms = 0;
}

void ary_tls_terminator_stop_accepting(struct ary_tls_terminator *tls)
{
	enter_phase(tls, ARY_TLS_NOT_ACCEPTING);
}

bool ary_tls_terminator_has_handshakes(const struct ary_tls_terminator *tls)
{
	for (unsigned i = 0; i < tls->worker_count; i++) {
		if (tls->workers[i].oldest_handshake != UINT64_MAX)
			return true;
	}
	return false;
}

void ary_tls_terminator_quiesce(struct ary_tls_terminator *tls)
{
	enter_phase(tls, ARY_TLS_QUIESCED);
}

void ary_tls_terminator_stop(struct ary_tls_terminator *tls, uint64_t timeout_ms)
{
	if (tls == NULL)
		return;
	tls->stop_ms = ary_monotonic_ms(ary_env_posix()) + timeout_ms;
	wake_workers(tls);
	for (unsigned i = 0; i < tls->worker_count; i++)
		ary_thread_join(&tls->workers[i].thread);
	for (unsigned i = 0; i < tls->worker_count; i++)
		ary_tls_worker_release(&tls->workers[i]);
	ary_tls_credentials_unref(tls->credentials);
	ary_cond_release(&tls->followed);
	ary_mutex_release(&tls->mutex);
	free(tls);
}
