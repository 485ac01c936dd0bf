/* SPDX-License-Identifier: MIT */
/* One line of the log: what it means, how it is written and how it is read. docs/FORMAT.md defines
 * the format; this is its only implementation. Pure functions: no file, no clock, no lock.
 *
 * A line is one JSON object and its newline. Its last 19 bytes are `,"crc":"xxxxxxxx"}` and the
 * newline; the checksum is CRC-32C of every byte before them. */
#ifndef ARY_LOG_RECORD_H
#define ARY_LOG_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum {
	ARY_FORMAT_VERSION = 1,		   /* of a store on one machine */
	ARY_FORMAT_VERSION_REPLICATED = 2, /* of a store on several */
	ARY_FORMAT_VERSION_SHARDED = 3,	   /* of a store on one machine, some keys of which live
					* elsewhere */
	ARY_FORMAT_VERSION_REPLICATED_SHARDED = 4, /* the same on several */
	/* the highest that is read */
	ARY_FORMAT_VERSION_MAX = ARY_FORMAT_VERSION_REPLICATED_SHARDED,
	ARY_RECORD_TRAILER_BYTES = 19,
	/* Longer lines are neither written nor read: the search for a newline needs a limit. */
	ARY_RECORD_LINE_BYTES_MAX = 8 * 1024 * 1024,
	/* Values longer than this are written as base64 even if they are text. */
	ARY_RECORD_TEXT_VALUE_BYTES_MAX = 64 * 1024,
	/* The most bytes in one part of a value, and the most parts of one value. */
	ARY_RECORD_PART_BYTES_MAX = 1024 * 1024,
	ARY_RECORD_PARTS_MAX = 65536,
	/* Content types and codings longer than this are refused. */
	ARY_RECORD_TYPE_BYTES_MAX = 255,
	ARY_RECORD_SHA256_BYTES = 32,
};

static inline bool ary_record_version_is_replicated(uint64_t version)
{
	return version == ARY_FORMAT_VERSION_REPLICATED ||
	       version == ARY_FORMAT_VERSION_REPLICATED_SHARDED;
}

static inline bool ary_record_version_is_sharded(uint64_t version)
{
	return version == ARY_FORMAT_VERSION_SHARDED ||
	       version == ARY_FORMAT_VERSION_REPLICATED_SHARDED;
}

enum ary_op {
	ARY_OP_SET,    /* key has value from here on */
	ARY_OP_RM,     /* tombstone: key has no value from here on */
	ARY_OP_EXPIRE, /* as Rm, because the key's value had expired */
	ARY_OP_LOG,    /* first line of a log that is not a merge */
	ARY_OP_BASE,  /* first line of the merge of logs `base` to `log`; lower logs are obsolete */
	ARY_OP_SEAL,  /* last line of a log that is complete: it is sealed */
	ARY_OP_MARK,  /* no data: an open, a clean close, a jump of seq, or only a time */
	ARY_OP_MERGE, /* as Base, but logs lower than `base` are still needed */
	ARY_OP_PART,  /* a piece of a large value; stale unless a Set names it */
	/* Only in a store on several machines: */
	ARY_OP_TERM,	  /* another machine leads from here on; unfinished uploads have ended */
	ARY_OP_MEMBERS,	  /* the machines that have the store from here on */
	ARY_OP_DROP,	  /* an upload will never be named */
	ARY_OP_PLACEMENT, /* keys may live in other stores from here on; see log/placement_map.h */
	ARY_OP_UNKNOWN,	  /* a valid line of a later version that this one does not understand */
};

/* The largest seq, 2^53 - 1: every JSON reader can hold it exactly. */
#define ARY_SEQ_MAX ((UINT64_C(1) << 53) - 1)

/* A value that is stored in lines of its own, its parts. All zero: there is no such value. */
struct ary_record_large {
	uint64_t upload; /* identifies the parts: the seq of the first one */
	uint64_t count;
	uint64_t part_bytes; /* of each part except the last, which has the rest */
	uint64_t size;	     /* of the value */
};

/* The longest time to live that a value can have: a hundred years. */
#define ARY_TTL_SECONDS_MAX UINT64_C(3155760000)

/* The words that a Set may say about its value: the Content-Type and the Content-Encoding. WORD
 * gets the name of the field and how many bytes of printable ASCII it may have. Lines have the
 * words in this order. Everything that stores, reads or checks a word is made from this list. */
#define ARY_ATTRIBUTE_WORDS(WORD) \
	WORD(type, ARY_RECORD_TYPE_BYTES_MAX) \
	WORD(encoding, ARY_RECORD_TYPE_BYTES_MAX)

#define ARY_ATTRIBUTE_MEMBER(name, bytes_max) struct ary_bytes name;
#define ARY_ATTRIBUTE_NUMBER(name, bytes_max) ARY_ATTRIBUTE_TEXT_##name,

/* What a Set says about its value, besides where it is. All of it may be missing. Every form of a
 * change has this struct: a record, a write, a line of an import, a value that was read. */
struct ary_attributes {
	ARY_ATTRIBUTE_WORDS(ARY_ATTRIBUTE_MEMBER)
	uint64_t expires_ms;	 /* from this time on the value has expired; 0: never */
	struct ary_bytes meta;	 /* an object of meta.h */
	struct ary_bytes sha256; /* 32 bytes */
};

/* The numbers of its texts, and how many there are. */
enum {
	ARY_ATTRIBUTE_WORDS(ARY_ATTRIBUTE_NUMBER) ARY_ATTRIBUTE_TEXT_meta,
	ARY_ATTRIBUTE_TEXT_sha256,
	ARY_ATTRIBUTE_TEXTS,
};

/* Fills TEXTS with the texts in ATTRIBUTES, borrowed, for those who copy or send all of them. */
void ary_attributes_texts(struct ary_attributes *attributes,
			  struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS]);

/* How many bytes these texts have together. */
size_t ary_attributes_size(const struct ary_attributes *attributes);

/* Whether a line can have ATTRIBUTES. INVALID, TOO_LARGE. */
ARY_MUST_CHECK enum ary_status ary_attributes_check(const struct ary_attributes *attributes,
						    struct ary_error *err);

/* A file in the folder `history` (store/archive/table.h). All zero: none. */
struct ary_archive_ref {
	uint64_t seq; /* the two numbers in its name */
	uint32_t id;
	uint64_t time_ms; /* of the record with `seq` */
};

/* What a Seal says about that folder. */
struct ary_record_archive {
	bool has_since; /* Seal of a merge: whether it states the next two fields */
	uint64_t since;
	uint64_t since_ms;
	struct ary_archive_ref newest; /* Seal of a merge: the newest file; of such a file: the one
				      * before it */
	uint64_t log_bytes; /* Seal of such a file: the size of all logs before the merge; 0: it is
			      * not stated */
};

/* The contents of one line. Views borrow from the caller when encoding, and from the decode buffers
 * after decoding. Fields that do not belong to `op` are zero. */
struct ary_record {
	uint64_t seq;
	uint64_t time_ms;
	enum ary_op op;
	struct ary_bytes key;	       /* Set, Rm, Expire: at least 1 byte, any bytes */
	struct ary_bytes value;	       /* Set, Part */
	struct ary_record_large large; /* Set: instead of a value */
	uint64_t upload; /* Part, Drop: the seq of the first part; in that part, its own */
	uint64_t part;	 /* Part: its number, from 0 on */
	struct ary_attributes attributes; /* Set */
	uint64_t prev;	     /* Set, Rm: seq of what it replaced; 0: nothing, or not stated.
				 * Expire: seq of the Set whose value expired */
	struct ary_bytes by; /* Set, Rm: the name of the token that wrote it, or empty */
	uint64_t batch;	     /* Set, Rm: the seq of the last line of its batch, which may be its
				 * own; 0: it belongs to none */
	bool has_durable;
	uint64_t durable_bytes; /* bytes of this file known to be durable when the line was made */
	uint64_t log;		/* Log, Base, Merge: the number in the file's name */
	uint64_t version;	/* Log, Base, Merge: one of ARY_FORMAT_VERSION... */
	uint64_t term;		/* Term; Log for several machines: of the record before it */
	struct ary_bytes members; /* Members: an array of members.h */
	uint64_t base;		  /* Base, Merge: the lowest log merged */
	uint64_t cleaned;	  /* Base, Merge: this file has no Set that a write up to this
				 * seq replaced or removed; 0: not stated */
	uint64_t merges;	  /* Base, Merge: how many merges the store had made with this one;
				 * 0: not stated, and neither is the next field */
	/* Base, Merge: the CRC-32C of the ary_record_crc_digits of all other merges that were in
	 * use, the lowest log first */
	uint64_t others;
	uint64_t lines;	     /* Seal: how many lines come before it in this file */
	bool has_purged_seq; /* Seal: whether it states the next field */
	uint64_t purged_seq; /* Seal: the highest seq of any Rm or Expire that a compaction has
				 * dropped although a follower may need it; 0: none */
	uint64_t needs;	     /* Seal of a merge: it may lack lines because of later ones up to
				 * this seq; 0: not stated */
	/* Seal: borrowed; NULL: it says nothing of that */
	const struct ary_record_archive *archive;
	bool clean;	    /* Mark: everything before it was synced and the store was closed */
	bool has_committed; /* Mark: whether it states the next field */
	uint64_t committed; /* Mark, on several machines: all records up to this seq are on
				 * most of them, and stay */
	struct ary_bytes durability; /* Log, and Mark of an open: "always", "interval" or
				      * "never"; other Marks: empty */
};

/* Appends the line of RECORD to OUT. Keys and values may be any bytes. The caller has checked the
 * sizes, ary_attributes_check, that numbers are at most ARY_SEQ_MAX, and ary_record_large_valid.
 * Only `time_ms` may be larger; it is then written as ARY_SEQ_MAX.
 * TOO_LARGE: longer than ARY_RECORD_LINE_BYTES_MAX. NO_MEMORY. On failure OUT is unchanged. */
ARY_MUST_CHECK enum ary_status ary_record_encode(const struct ary_record *record,
						 struct ary_buf *out);

/* An upper bound for the length of the line of RECORD, newline included. It depends only on the
 * sizes of the views. */
uint64_t ary_record_line_bytes_max(const struct ary_record *record);

/* Whether WORD is printable ASCII of at most BYTES_MAX. */
bool ary_record_word_valid(struct ary_bytes word, size_t bytes_max);

/* The same for a content type, a content coding or a durability. */
bool ary_record_type_valid(struct ary_bytes type);

/* Whether LARGE is valid in a Set with SEQ: its numbers fit together and are within the limits, and
 * the upload began before the Set. */
bool ary_record_large_valid(const struct ary_record_large *large, uint64_t seq);

/* Whether records of OP have no data. If several machines share a store, each writes its own. */
bool ary_record_is_local(enum ary_op op);

/* Returns the eight digits of the checksum of LINE, which is intact, as they are in memory. Those
 * of its first line stand for a merge. */
uint64_t ary_record_crc_digits(struct ary_bytes line);

/* The number of bytes in part NUMBER of LARGE. */
uint64_t ary_record_part_bytes(const struct ary_record_large *large, uint64_t number);

/* Ends LINE, an object up to OUT that lacks its last brace, with its checksum and a newline.
 * Returns the end, which is ARY_RECORD_TRAILER_BYTES behind OUT. */
uint8_t *ary_record_put_trailer(uint8_t *out, const uint8_t *line);

/* Whether LINE (newline included) ends in a well-formed trailer with the right checksum. */
bool ary_record_intact(struct ary_bytes line);

/* Reads LINE (newline included). It checks the trailer itself, so the caller need not call
 * ary_record_intact.
 * Views in OUT borrow from LINE or from SCRATCH. SCRATCH is emptied first and must outlive these
 * views; the next line may use it again.
 * A line in the form that this program writes is parsed directly. Any other valid JSON object is
 * parsed by the JSON library, so unknown fields and another order of fields are accepted, too.
 * CORRUPT: a wrong checksum, no JSON, or a field that is missing or has the wrong form.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_record_decode(struct ary_bytes line, struct ary_buf *scratch,
						 struct ary_record *out, struct ary_error *err);

/* As ary_record_decode, but may decode a value of TARGET.size bytes straight into TARGET, which
 * saves the caller a copy. If `value` is elsewhere, the bytes of TARGET are undefined. */
ARY_MUST_CHECK enum ary_status ary_record_decode_into(struct ary_bytes line, struct ary_span target,
						      struct ary_buf *scratch,
						      struct ary_record *out,
						      struct ary_error *err);

/* As ary_record_decode, but leaves `value` empty: for replay, which does not need values. If the
 * line has the form that this program writes, the value is skipped without a check that it can be
 * decoded. Only ary_record_decode finds such damage. */
ARY_MUST_CHECK enum ary_status ary_record_decode_head(struct ary_bytes line,
						      struct ary_buf *scratch,
						      struct ary_record *out,
						      struct ary_error *err);

#endif
