/* SPDX-License-Identifier: MIT */
/* The connection of one data command to its server, and the messages for its failures.
 *
 * The functions that return an exit code print errors to standard error; callers only pass the code
 * on. Threads: one. */
#ifndef ARY_APP_CLIENT_CONNECTION_H
#define ARY_APP_CLIENT_CONNECTION_H

#include "api/message/problem.h"
#include "app/client/inner_server.h"
#include "app/command.h"
#include "app/transfer/transfer.h"
#include "change/change.h"

/* The caller allocates this, and does not move it. */
struct ary_connection {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_buf page; /* see ary_connection_collect */
	bool lacks_memory;   /* the next request is incomplete, and will fail */
	/* Private. */
	struct ary_buf query; /* of the next request */
	struct ary_buf path;
};

/* Connects to CONFIG's server, or to the inner server of its directory, which is opened for USE.
 * Borrows CONFIG until the close. Close OUT only after ARY_EXIT_OK. */
enum ary_exit ary_connection_open(const struct ary_config *config, enum ary_local_use use,
				  struct ary_connection *out);
void ary_connection_close(struct ary_connection *connection);

/* Appends the parameter NAME=VALUE to the next request, with VALUE percent-encoded. If memory
 * runs out, the next request fails. */
void ary_connection_add(struct ary_connection *connection, const char *name,
			struct ary_bytes value);

/* As ary_connection_add, for a decimal NUMBER. */
void ary_connection_add_number(struct ary_connection *connection, const char *name, int64_t number);

/* Sends REQUEST to PATH, with the parameters that were added since the last request. Ignores the
 * `path` of REQUEST. Fails like ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_connection_request(struct ary_connection *connection,
						      const char *path,
						      const struct ary_transfer_request *request,
						      struct ary_error *err);

/* As ary_connection_request, for the path of KEY. Fails with NOT_FOUND if KEY is empty. */
ARY_MUST_CHECK enum ary_status ary_connection_request_key(
	struct ary_connection *connection, struct ary_bytes key,
	const struct ary_transfer_request *request, struct ary_error *err);

/* Makes REQUEST collect the body of its reply in CONNECTION's `page`, which is emptied. */
void ary_connection_collect(struct ary_connection *connection,
			    struct ary_transfer_request *request);

/* Whether the last reply was the problem KIND. */
bool ary_connection_got(const struct ary_connection *connection, enum ary_problem_kind kind);

/* Prints ERR, the reason why the last request failed, and returns the exit code. FEATURE names what
 * the request needs that an older server may lack; NULL: every server has it. */
enum ary_exit ary_connection_report(const struct ary_connection *connection, const char *feature,
				    struct ary_error *err);

/* As ary_connection_report, for a request that had the key and the precondition of CHANGE. A
 * missing key and a failed precondition give ARY_EXIT_MISS. */
enum ary_exit ary_connection_report_change(const struct ary_connection *connection,
					   const struct ary_change *change, const char *feature,
					   struct ary_error *err);

/* Says that the last reply was not from Aryavarth. Returns ARY_EXIT_STORE. */
enum ary_exit ary_connection_report_foreign(const struct ary_connection *connection);

enum { ARY_CONDITION_FIELD_BYTES = 48 };

/* Returns the header line for a compare-and-swap on IF_SEQ; 0: the key must be missing. The line is
 * a literal, or in OUT. */
const char *ary_connection_condition(uint64_t if_seq, char out[ARY_CONDITION_FIELD_BYTES]);

#endif
