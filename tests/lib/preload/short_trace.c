/* SPDX-License-Identifier: MIT */
/* Shortens the trace of the command curl to the parts that tests/contract reads:
 *
 *   LD_PRELOAD=.../short_trace.so curl --trace FILE ...
 *
 * curl needs about half a second to trace a megabyte. With this library it traces no request body
 * and no TLS record. A response body ends in the trace after the beginning of its first long block.
 * Limits: curl must use a shared libcurl. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
#include <dlfcn.h>
#include <stdarg.h>
#include <stdbool.h>

#undef curl_easy_setopt

enum { BLOCK_BYTES_MAX = 3200 };

static curl_debug_callback trace;
/* The transfer whose current response body was cut, or NULL. */
static const CURL *cut;

static int trace_less(CURL *handle, curl_infotype type, char *data, size_t size, void *context)
{
	if (type == CURLINFO_HEADER_IN)
		cut = NULL;
	bool is_skipped = type == CURLINFO_DATA_OUT || type == CURLINFO_SSL_DATA_IN ||
			  type == CURLINFO_SSL_DATA_OUT ||
			  (type == CURLINFO_DATA_IN && handle == cut);

	if (is_skipped)
		return 0;
	if (type == CURLINFO_DATA_IN && size > BLOCK_BYTES_MAX) {
		size = BLOCK_BYTES_MAX;
		cut = handle;
	}
	return trace(handle, type, data, size, context);
}

/* The number of an option tells the type of its argument. */
CURLcode curl_easy_setopt(CURL *curl, CURLoption option, ...)
{
	static CURLcode (*next)(CURL *, CURLoption, ...);
	CURLcode result;
	va_list arguments;

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "curl_easy_setopt");
	va_start(arguments, option);
	if (option == CURLOPT_DEBUGFUNCTION) {
		trace = va_arg(arguments, curl_debug_callback);
		result = next(curl, option, trace != NULL ? trace_less : NULL);
	} else if (option < CURLOPTTYPE_OBJECTPOINT) {
		long number = va_arg(arguments, long);

		result = next(curl, option, number);
	} else if (option >= CURLOPTTYPE_OFF_T && option < CURLOPTTYPE_BLOB) {
		curl_off_t offset = va_arg(arguments, curl_off_t);

		result = next(curl, option, offset);
	} else {
		result = next(curl, option, va_arg(arguments, void *));
	}
	va_end(arguments);
	return result;
}
