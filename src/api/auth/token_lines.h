/* SPDX-License-Identifier: MIT */
/* The syntax of the token file: reads each line by itself. api/auth/tokens.h and api/auth/issuers.h
 * give the lines their meaning. Threads: any. */
#ifndef ARY_API_AUTH_TOKEN_LINES_H
#define ARY_API_AUTH_TOKEN_LINES_H

#include "api/auth/grant.h"
#include "api/auth/summary.h"
#include "api/auth/tokens.h"
#include "base/status.h"

/* The error for a last line without a newline. */
#define ARY_TOKEN_LINES_CUT "the newline at its end is missing, and maybe more"

/* Begins the word with a token's expiry. */
#define ARY_TOKEN_LINES_EXPIRES "expires="

enum { ARY_ISSUER_NAME_BYTES_MAX = 64 };

enum ary_line_kind { ARY_LINE_ANYONE, ARY_LINE_TOKEN, ARY_LINE_JWT, ARY_LINE_ISSUER };

/* Each struct ary_bytes borrows from the text of the token file. */
struct ary_token_line {
	uint64_t number;
	enum ary_line_kind kind;
	struct ary_bytes name;		  /* of the token or the issuer */
	uint8_t digest[ARY_SHA256_BYTES]; /* TOKEN: the SHA-256 of the token; otherwise zero */
	enum ary_permission permission;
	/* The prefix, percent-decoded. With `claim`, it is `prefix`, a text of that claim, and
	 * `suffix`. */
	struct ary_buf prefix;
	struct ary_buf claim; /* JWT: a name; empty: none */
	struct ary_buf suffix;
	struct ary_limits limits;
	uint64_t writes_per_second; /* 0: none */
	uint64_t expires_ms;	    /* TOKEN; 0: never */
	/* ISSUER */
	struct ary_key_location keys;
	struct ary_bytes audience;
	struct ary_bytes audience_claim; /* stands for `aud` where that is absent; empty: none */
	bool takes_numbers;		 /* a whole number in a claim counts as its digits */
};

/* Sorted by kind, then by digest, then by line number. */
struct ary_token_lines {
	struct ary_token_line *items;
	size_t count;
	size_t capacity;
};

/* Reads TEXT into LINES, which are all zero. Release LINES also after a failure. Fails as
 * ary_tokens_parse does. */
ARY_MUST_CHECK enum ary_status ary_token_lines_parse(struct ary_bytes text,
						     struct ary_token_lines *lines,
						     struct ary_error *err);

void ary_token_lines_release(struct ary_token_lines *lines);

/* Whether WORD has the form of a limit, such as keys=10. */
bool ary_token_line_is_limit(struct ary_bytes word);

/* Fails with INVALID, the number of LINE, and the message FAULT. */
enum ary_status ary_token_line_fail(const struct ary_token_line *line, const char *fault,
				    struct ary_error *err);

/* Adds all that LINE allows, but not its name, to the set SUMMARY. */
void ary_token_line_summarize(const struct ary_token_line *line, struct ary_summary *summary);

#endif
