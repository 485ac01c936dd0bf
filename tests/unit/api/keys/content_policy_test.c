/* SPDX-License-Identifier: MIT */
/* Promise: browsers may play stored video and audio, also a range of it. No value that they could
 * render as a page may act on this origin. */
/* Tier: tsan_soak */
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

static void expect_policy(struct api_fixture *fixture, const char *type, const char *policy)
{
	static const char *const ranges[] = {NULL, "bytes=1-2"};
	struct api_request request;

	api_request_init(&request, "PUT", "/keys/k");
	api_request_header(&request, "Content-Type", type);
	api_request_body(&request, ary_bytes_of("value"));
	assert_in_range(api_request_send(fixture, &request), 201, 204);
	api_request_release(&request);
	for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++) {
		api_request_init(&request, "GET", "/keys/k");
		if (ranges[i] != NULL)
			api_request_header(&request, "Range", ranges[i]);
		assert_int_equal(api_request_send(fixture, &request), i == 0 ? 200 : 206);
		assert_string_equal(api_request_field(&request, "Content-Security-Policy"), policy);
		api_request_release(&request);
	}
}

TEST(sandbox_allows_same_origin_only_for_video_and_audio)
{
	static const char *const played[] = {"video/mp4", "Video/WebM; codecs=\"vp8\"",
					     "audio/mpeg", "audio/x-wav ; a=b", "application/ogg"};
	static const char *const others[] = {"text/html",
					     "image/svg+xml",
					     "text/xml",
					     "application/xhtml+xml",
					     "video/x+xml",
					     "video/mp4, text/html",
					     "video/mp4; a=b, text/html",
					     "video",
					     "videos/mp4",
					     "image/png",
					     "application/pdf",
					     "application/octet-stream",
					     "text/html; video/mp4"};

	for (size_t i = 0; i < sizeof(played) / sizeof(played[0]); i++)
		expect_policy(*state, played[i], "sandbox allow-same-origin");
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
		expect_policy(*state, others[i], "sandbox");
}
