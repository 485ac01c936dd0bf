/* SPDX-License-Identifier: MIT */
#include "change/transcode.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/gzip.h"

enum {
	OUT_BYTES = 16384,
	CHARACTER_BYTES_MAX = 4,
	GZIP_FIRST = 0x1f,
	SURROGATES = 0xd800,
	LOW_SURROGATES = 0xdc00,
	SURROGATES_END = 0xe000,
};

/* Detects the encoding from the first bytes of TEXT. JSON has no zero bytes, and begins with ASCII.
 * So UTF-16 begins with a byte order mark, or one of its first two bytes is zero. */
static enum ary_status find_form(struct ary_transcoder *transcoder, struct ary_bytes *text,
				 struct ary_error *err)
{
	const uint8_t first = text->data[0];
	const bool is_second = transcoder->form == ARY_TRANSCODE_BEGUN;

	transcoder->form = ARY_TRANSCODE_PLAIN;
	if (!is_second && (first == 0xff || first == 0xfe || first == 0)) {
		transcoder->form = ARY_TRANSCODE_UTF16;
		transcoder->high_at = first == 0xff;
	} else if (is_second ? first == 0 : first < 0x80 && text->size > 1 && text->data[1] == 0) {
		transcoder->form = ARY_TRANSCODE_UTF16;
		transcoder->high_at = 1;
		/* If the first byte came in a chunk of its own, it was already output as ASCII.
		 * Skip the zero high byte of its code unit. */
		*text = ary_bytes_skip(*text, is_second);
	} else if (!is_second && first < 0x80 && text->size == 1) {
		transcoder->form = ARY_TRANSCODE_BEGUN;
	}
	if (transcoder->form != ARY_TRANSCODE_UTF16)
		return ARY_OK;
	transcoder->out = ary_try_alloc(OUT_BYTES);
	return transcoder->out != NULL ? ARY_OK
				       : ary_fail(err, ARY_NO_MEMORY, "no memory for text");
}

/* Writes CHARACTER, which is not a surrogate, to OUT as UTF-8. Returns the number of bytes. */
static size_t put_utf8(uint32_t character, uint8_t *out)
{
	unsigned more = character < 0x80 ? 0 : character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
	static const uint8_t starts[] = {0, 0xc0, 0xe0, 0xf0};

	out[0] = (uint8_t)(starts[more] | character >> 6 * more);
	for (unsigned i = 1; i <= more; i++)
		out[i] = (uint8_t)(0x80 | (character >> 6 * (more - i) & 0x3f));
	return more + 1;
}

/* Decodes UNIT, the next UTF-16 code unit. *CHARACTER_OUT is 0 if UNIT is a high surrogate. False:
 * UNIT is 0, or a surrogate is unpaired. */
static bool take_unit(struct ary_transcoder *transcoder, uint32_t unit, uint32_t *character_out)
{
	const bool is_low = unit >= LOW_SURROGATES && unit < SURROGATES_END;

	*character_out = 0;
	if (is_low != (transcoder->surrogate > 0) || unit == 0)
		return false;
	if (is_low)
		*character_out = 0x10000 + ((transcoder->surrogate - SURROGATES) << 10) +
				 (unit - LOW_SURROGATES);
	transcoder->surrogate = unit >= SURROGATES && unit < LOW_SURROGATES ? unit : 0;
	if (!is_low && transcoder->surrogate == 0)
		*character_out = unit;
	return true;
}

/* Decodes UTF-16 from the front of TEXT. */
static enum ary_status take_utf16(struct ary_transcoder *transcoder, struct ary_bytes *text,
				  struct ary_bytes *out, struct ary_error *err)
{
	size_t size = 0;

	while (text->size > 0 && size <= OUT_BYTES - CHARACTER_BYTES_MAX) {
		const uint8_t bytes[] = {transcoder->half, text->data[0]};
		const unsigned high_at = transcoder->high_at;
		uint32_t character;

		*text = ary_bytes_skip(*text, 1);
		transcoder->has_half = !transcoder->has_half;
		transcoder->half = bytes[1];
		if (transcoder->has_half)
			continue;
		if (!take_unit(transcoder, (uint32_t)bytes[high_at] << 8 | bytes[1 - high_at],
			       &character))
			return ary_fail(err, ARY_CORRUPT, "the text is neither UTF-8 nor UTF-16");
		if (character > 0)
			size += put_utf8(character, transcoder->out + size);
	}
	*out = (struct ary_bytes){transcoder->out, size};
	return ARY_OK;
}

/* As ary_transcode_next, for text that is not compressed. */
static enum ary_status take_text(struct ary_transcoder *transcoder, struct ary_bytes *input,
				 struct ary_bytes *out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (transcoder->form <= ARY_TRANSCODE_BEGUN && input->size > 0)
		status = find_form(transcoder, input, err);
	if (status != ARY_OK)
		return status;
	if (transcoder->form == ARY_TRANSCODE_UTF16)
		return take_utf16(transcoder, input, out, err);
	*out = *input;
	*input = ary_bytes_skip(*input, input->size);
	return ARY_OK;
}

enum ary_status ary_transcode_next(struct ary_transcoder *transcoder, struct ary_bytes *input,
				   struct ary_bytes *text, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (!transcoder->has_begun && input->size > 0 && input->data[0] == GZIP_FIRST) {
		transcoder->gunzip = ary_gunzip_open();
		if (transcoder->gunzip == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to unpack");
	}
	transcoder->has_begun = transcoder->has_begun || input->size > 0;
	if (transcoder->gunzip == NULL)
		return take_text(transcoder, input, text, err);
	do {
		if (transcoder->unpacked.size == 0)
			status = ary_gunzip_inflate(transcoder->gunzip, input,
						    &transcoder->unpacked, err);
		if (status == ARY_OK)
			status = take_text(transcoder, &transcoder->unpacked, text, err);
	} while (status == ARY_OK && text->size == 0 && input->size > 0);
	return status;
}

const char *ary_transcode_hint(const struct ary_transcoder *transcoder)
{
	return transcoder->gunzip != NULL ? "compressed; unpack it first with gzip -d"
					  : "UTF-16; " ARY_UTF16_HINT;
}

enum ary_status ary_transcode_finish(const struct ary_transcoder *transcoder, struct ary_error *err)
{
	if (transcoder->gunzip != NULL && !ary_gunzip_is_complete(transcoder->gunzip))
		return ary_fail(err, ARY_CORRUPT, "the compressed data is cut off");
	if (transcoder->has_half || transcoder->surrogate > 0)
		return ary_fail(err, ARY_CORRUPT, "the text ends within a character of UTF-16");
	return ARY_OK;
}

bool ary_transcode_utf16(struct ary_buf *text)
{
	struct ary_transcoder transcoder = {.form = ARY_TRANSCODE_UNKNOWN};
	struct ary_bytes input = ary_buf_view(text);
	struct ary_buf utf8 = {0};
	enum ary_status status = ARY_OK;

	if (!ary_bytes_are_utf16(input))
		return true;
	while (status == ARY_OK && input.size > 0) {
		struct ary_bytes chunk = {0};

		status = take_text(&transcoder, &input, &chunk, NULL);
		if (status == ARY_OK && !ary_buf_append(&utf8, chunk))
			status = ARY_NO_MEMORY;
	}
	ary_transcode_release(&transcoder);
	if (status != ARY_OK) {
		ary_buf_release(&utf8);
		return status != ARY_NO_MEMORY;
	}
	ary_buf_release(text);
	*text = utf8;
	return true;
}

void ary_transcode_release(struct ary_transcoder *transcoder)
{
	ary_gunzip_close(transcoder->gunzip);
	free(transcoder->out);
	*transcoder = (struct ary_transcoder){.form = ARY_TRANSCODE_UNKNOWN};
}
