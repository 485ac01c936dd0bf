/* SPDX-License-Identifier: MIT */
#include "lib/http/ttl.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

unsigned long long ttl_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (unsigned long long)now.tv_sec * 1000 + (unsigned long long)now.tv_nsec / 1000000;
}

bool ttl_may_be_present(const struct ttl_value *value, struct ttl_span span)
{
	return value->version != 0 && (value->expires_ms == 0 || span.sent_ms < value->expires_ms);
}

bool ttl_may_be_gone(const struct ttl_value *value, struct ttl_span span)
{
	return value->version == 0 ||
	       (value->expires_ms != 0 && span.answered_ms >= value->expires_ms);
}

unsigned long long ttl_expires_ms(const struct client_reply *reply, bool *wrong_out)
{
	char text[CLIENT_HEADER_BYTES];
	struct tm day = {.tm_isdst = 0};
	unsigned milliseconds;
	int end = 0;

	if (client_header(reply, "Aryavarth-Expires", text) == NULL)
		return 0;
	if (sscanf(text, "%d-%d-%dT%d:%d:%d.%3uZ%n", &day.tm_year, &day.tm_mon, &day.tm_mday,
		   &day.tm_hour, &day.tm_min, &day.tm_sec, &milliseconds, &end) != 7 ||
	    end == 0 || text[end] != '\0') {
		*wrong_out = true;
		return 0;
	}
	day.tm_year -= 1900;
	day.tm_mon -= 1;
	return (unsigned long long)timegm(&day) * 1000 + milliseconds;
}
