/* SPDX-License-Identifier: MIT */
/* The cases of codec_test.c without cmocka, for the cross compiler of script/check-codecs. */
#include "lib/codec/cases.h"
#include "lib/codec/check.h"

int main(void)
{
	codec_print_versions();
	codec_try_lengths();
	codec_try_defects();
	codec_try_bytes();
	codec_try_pairs();
	codec_try_checksums();
	codec_try_random();
	return 0;
}
