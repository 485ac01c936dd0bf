/* SPDX-License-Identifier: MIT */
/* The api layer without sockets, over a real store in a temporary directory. Requests are driven
 * through the same calls as by the http layer, one at a time.
 *
 * A failed setup ends the test. Threads: one. */
#ifndef ARY_TESTS_LIB_HTTP_API_FIXTURE_H
#define ARY_TESTS_LIB_HTTP_API_FIXTURE_H

#include "api/api.h"
#include "env/thread.h"
#include "lib/sim/fault_env.h"
#include "lib/tmpdir.h"

enum {
	API_KEY_BYTES_MAX = 40,
	API_VALUE_BYTES_MAX = 1000,
	API_TARGET_BYTES_MAX = 200,
	API_HEADER_BYTES_MAX = 2000,
	API_FIELDS_MAX = 24,
	API_GZIP_BYTES_MIN = 400,
	API_FLIGHT_BYTES_MAX = 64 << 20,
};

struct api_fixture {
	struct tmpdir dir;
	struct fault_env *faults; /* the env of the api and the store */
	struct ary_store *store;
	struct ary_replica *replica;
	struct ary_api *api;
	uint64_t part_bytes;	  /* store option; set it before serving; 0: the default */
	uint64_t queue_bytes_max; /* store option; set it before serving; 0: the default */
};

/* Creates a service that is still starting: it has no store yet. ORIGINS are allowed by CORS, and
 * may be NULL. */
void api_fixture_create(struct api_fixture *fixture, const char *origins);

/* Opens the store of FIXTURE with durability `always`, and begins to serve it. */
void api_fixture_serve(struct api_fixture *fixture);

/* Opens the store of FIXTURE with DURABILITY, and begins to serve it. */
void api_fixture_serve_with(struct api_fixture *fixture, enum ary_durability durability);

void api_fixture_destroy(struct api_fixture *fixture);

/* For cmocka: the setups put a serving fixture without CORS into *STATE. The teardown destroys any
 * fixture in *STATE. */
int api_fixture_setup(void **state);
int api_fixture_setup_without_syncs(void **state); /* for tests that write very often */
int api_fixture_teardown(void **state);

/* Stops the wall clock a minute ahead. A value gains Last-Modified a second after its write, so
 * call this after the write to get the same headers in every response. */
void api_fixture_skip_a_minute(struct api_fixture *fixture);

/* A request and, once sent, its response. */
struct api_request {
	struct ary_call call;
	struct ary_field fields[API_FIELDS_MAX];
	size_t field_count;
	struct ary_bytes body;
	struct ary_bytes rest; /* the end of `body` that the api has not got yet */
	bool chunked;
	bool refused;			      /* the api responded before it saw the body */
	void (*before_launch)(void *context); /* called before each ary_api_launch; may be NULL */
	void *before_launch_context;
	struct ary_mutex mutex;
	struct ary_cond cond;
	bool awake;
};

/* Begins a request; METHOD and TARGET are borrowed. */
void api_request_init(struct api_request *request, const char *method, const char *target);

/* Adds a header. NAME and VALUE are borrowed. */
void api_request_header(struct api_request *request, const char *name, const char *value);

/* Sets the body of REQUEST. BODY is borrowed. */
void api_request_body(struct api_request *request, struct ary_bytes body);

/* Runs REQUEST to its end, and returns the status of the response. */
unsigned api_request_send(struct api_fixture *fixture, struct api_request *request);

/* Returns the value of response header NAME, or NULL. Fails the test if the header occurs twice.
 * Only Vary may; its first value is returned. */
const char *api_request_field(const struct api_request *request, const char *name);

/* Fails the test unless the response is a complete problem document of type SLUG, with the status
 * of that type. */
void api_request_expect_problem(const struct api_request *request, const char *slug);

void api_request_release(struct api_request *request);

/* Sends METHOD TARGET without headers, and returns only the status. */
unsigned api_send(struct api_fixture *fixture, const char *method, const char *target);

/* Sends a PUT of VALUE to TARGET, and returns the status. */
unsigned api_put(struct api_fixture *fixture, const char *target, const char *value);

#endif
