/* SPDX-License-Identifier: MIT */
#include "app/jwks/fetcher.h"

#include <curl/curl.h>
#include <inttypes.h>

#include "api/auth/jwks_source.h"
#include "api/jwt/discovery.h"
#include "api/jwt/jwk_set.h"
#include "api/proxy/failover.h"
#include "app/jwks/download.h"
#include "app/jwks/freshness.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/number.h"

enum {
	TICK_MS = 1000,
	/* The openid-configuration is read again after this time, and after a failure. */
	DISCOVERY_MS = 60 * 60 * 1000,
	/* While fetches fail, one log message in this time says so. */
	COMPLAINT_MS = 5 * 60 * 1000,
};

/* `goes_on` may skip a tick for TICK_MS / 2, and is called again within TICK_MS. */
_Static_assert(ARY_JWKS_PROXIED_WAIT_MS_MAX + TICK_MS / 2 + TICK_MS < ARY_FAILOVER_TIMEOUT_MS,
	       "a request that waits for keys must be refused before its proxying shard gives up");

/* Once the thread runs, only it uses the fields that change. Times are monotonic. */
struct ary_fetcher {
	struct ary_fetcher_options options;
	struct ary_jwks_source *source; /* a reference */
	struct ary_jwks_copy *copy;
	struct ary_thread thread;
	struct ary_buf set_url; /* the `jwks_uri`, with a terminator; empty: none is known */
	bool set_needs_tls;	/* `set_url` has come over HTTPS */
	uint64_t rediscover_ms;
	uint64_t allowed_ms; /* of the next fetch, if a request waits */
	uint64_t due_ms;     /* of the next fetch otherwise */
	uint64_t tick_ms;
	uint64_t complain_ms;
	bool has_set;	   /* the set of `copy` is in use */
	bool has_reported; /* the log says that the set in use has been fetched */
};

static uint64_t now_ms(void)
{
	return ary_monotonic_ms(ary_env_posix());
}

/* ---- One fetch ---- */

/* Does what is due once a second. Returns false once the fetcher is being destroyed. */
static bool goes_on(void *context)
{
	struct ary_fetcher *fetcher = context;

	if (now_ms() >= fetcher->tick_ms) {
		fetcher->tick_ms = now_ms() + TICK_MS / 2;
		ary_jwks_source_drop_abandoned(fetcher->source);
		fetcher->options.tick(fetcher->options.context);
	}
	return !ary_jwks_source_is_closed(fetcher->source);
}

static bool needs_discovery(const struct ary_fetcher *fetcher)
{
	return fetcher->set_url.size == 0 || now_ms() >= fetcher->rediscover_ms;
}

/* Downloads the issuer line's URL, which has either a configuration or the set itself. In the
 * second case, `set_url` is empty afterwards. If the download fails, the last `jwks_uri` serves. */
static enum ary_status discover(struct ary_fetcher *fetcher, struct ary_download *download,
				struct ary_error *err)
{
	enum ary_status status = ary_download_get(download, fetcher->options.url, err);

	fetcher->rediscover_ms = now_ms() + DISCOVERY_MS;
	if (status != ARY_OK)
		return status == ARY_IO && fetcher->set_url.size > 0 &&
				       now_ms() < download->deadline_ms
			       ? ARY_OK
			       : status;
	fetcher->set_needs_tls = download->has_used_tls;
	fetcher->set_url.size = 0;
	status = ary_discovery_read(ary_buf_view(&download->body), fetcher->options.iss,
				    &fetcher->set_url, err);
	if (status != ARY_OK)
		fetcher->set_url.size = 0;
	return status == ARY_NOT_FOUND ? ARY_OK : status;
}

static enum ary_status download_set(struct ary_fetcher *fetcher, struct ary_download *download,
				    struct ary_error *err)
{
	download->has_used_tls = fetcher->set_needs_tls;
	enum ary_status status =
		ary_download_get(download, (const char *)fetcher->set_url.data, err);
	return status == ARY_OK
		       ? ARY_OK
		       : ary_error_wrap(err, status, "%.100s", (const char *)fetcher->set_url.data);
}

static void log_skipped(void *context, size_t position, const char *reason)
{
	const struct ary_fetcher *fetcher = context;
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_WARN, "jwk_skipped", "url=%s key=%zu reason=\"%s\"",
		 ary_diag_quote(fetcher->options.url, quoted), position, reason);
}

/* Puts the set in BODY to use, and may take BODY. The copy is written first, so that a restart
 * never loses a key that has admitted a user. */
static enum ary_status install(struct ary_fetcher *fetcher, struct ary_buf *body,
			       struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	struct ary_jwk_set *set;
	enum ary_status status;

	if (fetcher->has_reported &&
	    ary_bytes_equal(ary_buf_view(body), ary_jwks_copy_text(fetcher->copy))) {
		ary_jwks_copy_save(fetcher->copy, body);
		return ARY_OK;
	}
	status = ary_jwk_set_parse_public(ary_buf_view(body), log_skipped, fetcher, &set, err);
	if (status != ARY_OK)
		return status;
	size_t count = set->count;

	ary_jwks_copy_save(fetcher->copy, body);
	fetcher->has_set = true;
	if (!fetcher->options.apply(fetcher->options.context, set))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the JWK set");
	ary_diag(count > 0 ? ARY_DIAG_INFO : ARY_DIAG_WARN, "jwks_fetched", "url=%s keys=%zu",
		 ary_diag_quote(fetcher->options.url, quoted), count);
	return ARY_OK;
}

/* Logs ERR, the failure of a fetch, and drops the set if it has become too old. */
static void handle_failure(struct ary_fetcher *fetcher, const struct ary_error *err)
{
	uint64_t age_ms = ary_jwks_source_state(fetcher->source).age_ms;
	char url[ARY_DIAG_QUOTED_BYTES], quoted[ARY_DIAG_QUOTED_BYTES];

	(void)ary_diag_quote(fetcher->options.url, url);
	if (fetcher->has_set && age_ms > ARY_JWKS_AGE_MS_MAX &&
	    fetcher->options.apply(fetcher->options.context, NULL)) {
		fetcher->has_set = false;
		ary_jwks_copy_save(fetcher->copy, &(struct ary_buf){0});
		ary_diag(ARY_DIAG_ERROR, "jwks_expired", "url=%s age_seconds=%" PRIu64, url,
			 age_ms / 1000);
	}
	if (!fetcher->has_reported && now_ms() < fetcher->complain_ms)
		return;
	fetcher->complain_ms = now_ms() + COMPLAINT_MS;
	ary_diag(ARY_DIAG_ERROR, "jwks_not_fetched", "url=%s error=%s hint=\"%s\"", url,
		 ary_diag_quote(err->text, quoted),
		 fetcher->has_set ? "the old keys stay" : "this issuer's JWTs get 503");
}

static void fetch(struct ary_fetcher *fetcher)
{
	struct ary_download download = {
		.ca_path = fetcher->options.ca_path,
		.deadline_ms = now_ms() + ARY_DOWNLOAD_MS_MAX,
		.goes_on = goes_on,
		.context = fetcher,
	};
	struct ary_error err;
	bool discovers = needs_discovery(fetcher);
	enum ary_status status;

	ary_jwks_source_begin(fetcher->source);
	status = discovers ? discover(fetcher, &download, &err) : ARY_OK;
	if (status == ARY_OK && fetcher->set_url.size > 0)
		status = download_set(fetcher, &download, &err);
	if (status == ARY_OK)
		status = install(fetcher, &download.body, &err);
	ary_buf_release(&download.body);
	if (status == ARY_CANCELLED)
		return;
	if (status != ARY_OK)
		handle_failure(fetcher, &err);
	/* The set may have moved. But if two downloads have used up the time, the next fetch
	 * gives all of it to the set. libcurl may time out a little early. */
	if (status != ARY_OK && !(discovers && now_ms() + TICK_MS >= download.deadline_ms))
		fetcher->rediscover_ms = 0;
	fetcher->has_reported = status == ARY_OK;
	ary_jwks_source_end(fetcher->source, status == ARY_OK ? NULL : &err);
	fetcher->allowed_ms = now_ms() + ARY_FRESHNESS_MS_MIN;
	fetcher->due_ms = status == ARY_OK ? now_ms() + download.fresh_ms : fetcher->allowed_ms;
}

static void run(void *context)
{
	struct ary_fetcher *fetcher = context;

	while (goes_on(fetcher)) {
		ary_jwks_copy_retry(fetcher->copy);
		uint64_t now = now_ms();

		if (now < fetcher->allowed_ms)
			(void)ary_jwks_source_sleep(fetcher->source,
						    ary_min_u64(fetcher->allowed_ms - now, TICK_MS),
						    false);
		else if (now >= fetcher->due_ms ||
			 ary_jwks_source_sleep(fetcher->source, TICK_MS, true))
			fetch(fetcher);
	}
}

/* ---- Create and destroy ---- */

/* Returns a reference to the set of FETCHER's copy, or NULL. */
static struct ary_jwk_set *open_copy(struct ary_fetcher *fetcher)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	struct ary_jwk_set *set = NULL;
	struct ary_error err;
	uint64_t age_ms = 0;

	fetcher->copy = ary_jwks_copy_open(fetcher->options.copies, fetcher->options.iss,
					   fetcher->options.url, &age_ms);
	struct ary_bytes text = ary_jwks_copy_text(fetcher->copy);

	if (text.size == 0)
		return NULL;
	if (ary_jwk_set_parse_public(text, NULL, NULL, &set, &err) != ARY_OK) {
		ary_diag_failure(ARY_DIAG_WARN, "jwks_copy_ignored", &err);
		return NULL;
	}
	fetcher->has_set = true;
	ary_jwks_source_set_age(fetcher->source, age_ms);
	ary_diag(ARY_DIAG_INFO, "jwks_read", "url=%s keys=%zu age_seconds=%" PRIu64,
		 ary_diag_quote(fetcher->options.url, quoted), set->count, age_ms / 1000);
	return set;
}

enum ary_status ary_fetcher_create(const struct ary_fetcher_options *options,
				   struct ary_fetcher **out, struct ary_issuer_keys *keys_out,
				   struct ary_error *err)
{
	enum ary_status status = ary_download_check(options->url, options->ca_path, err);
	struct ary_fetcher *fetcher;

	if (status != ARY_OK)
		return status;
	ARY_CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
	fetcher = ARY_NEW(struct ary_fetcher);
	fetcher->options = *options;
	fetcher->source = ary_jwks_source_create(ary_env_posix());
	keys_out->set = open_copy(fetcher);
	keys_out->source = ary_jwks_source_ref(fetcher->source);
	*out = fetcher;
	return ARY_OK;
}

enum ary_status ary_fetcher_start(struct ary_fetcher *fetcher, struct ary_error *err)
{
	return ary_thread_start(&fetcher->thread, "jwks-fetcher", run, fetcher, err);
}

void ary_fetcher_destroy(struct ary_fetcher *fetcher)
{
	if (fetcher == NULL)
		return;
	ary_jwks_source_close(fetcher->source);
	ary_thread_join(&fetcher->thread);
	ary_jwks_source_unref(fetcher->source);
	ary_jwks_copy_close(fetcher->copy);
	ary_buf_release(&fetcher->set_url);
	free(fetcher);
	curl_global_cleanup();
}
