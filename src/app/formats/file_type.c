/* SPDX-License-Identifier: MIT */
#include "app/formats/file_type.h"

#include "api/message/response.h"
#include "base/bytes.h"

static const struct {
	const char *extension;
	const char *type;
	bool needs_text;
} TYPES[] = {
	{".avif", "image/avif", false},
	{".css", "text/css; charset=utf-8", true},
	{".csv", "text/csv; charset=utf-8", true},
	{".gif", "image/gif", false},
	{".gz", "application/gzip", false},
	{".htm", "text/html; charset=utf-8", true},
	{".html", "text/html; charset=utf-8", true},
	{".ico", "image/vnd.microsoft.icon", false},
	{".jpeg", "image/jpeg", false},
	{".jpg", "image/jpeg", false},
	{".js", "text/javascript; charset=utf-8", true},
	{".json", "application/json", true},
	{".md", "text/markdown; charset=utf-8", true},
	{".mjs", "text/javascript; charset=utf-8", true},
	{".mp3", "audio/mpeg", false},
	{".mp4", "video/mp4", false},
	{".ogg", "audio/ogg", false},
	{".otf", "font/otf", false},
	{".pdf", "application/pdf", false},
	{".png", "image/png", false},
	{".svg", "image/svg+xml", true},
	{".tar", "application/x-tar", false},
	{".ttf", "font/ttf", false},
	{".wasm", "application/wasm", false},
	{".wav", "audio/wav", false},
	{".webm", "video/webm", false},
	{".webmanifest", "application/manifest+json", true},
	{".webp", "image/webp", false},
	{".woff", "font/woff", false},
	{".woff2", "font/woff2", false},
	{".xml", "application/xml", true},
	{".yaml", "application/yaml", true},
	{".yml", "application/yaml", true},
	{".zip", "application/zip", false},
};

const char *ary_file_type_of(const char *path, bool is_text)
{
	const char *extension = strrchr(path, '.');

	for (size_t i = 0; extension != NULL && i < sizeof(TYPES) / sizeof(TYPES[0]); i++) {
		if (ary_bytes_are_caseless(ary_bytes_of(extension), TYPES[i].extension) &&
		    (is_text || !TYPES[i].needs_text))
			return TYPES[i].type;
	}
	return is_text ? ARY_TYPE_TEXT : ARY_TYPE_BYTES;
}
