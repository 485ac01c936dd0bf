/* SPDX-License-Identifier: MIT */
/* src/log is the on-disk format: an append-only log, as in Bitcask, split into segments
 * (segment.h). Compaction replaces several segments by one, called a "merge".
 *
 * Invariants: the log is the only source of truth. Each record has a seq (its revision), and seqs
 * rise through the log. Sealed segments never change. Each record has its own checksum, so recovery
 * can verify it alone (scan.h).
 *
 * This header defines a record, its encoder and its decoder. FORMAT.md specifies the format;
 * this is its only implementation. Pure functions: no file, no clock, no lock.
 *
 * A record is one line: a JSON object and its newline. Its last 19 bytes, the trailer, are
 * `,"crc":"xxxxxxxx"}` and the newline; the checksum is CRC-32C of every byte before them. */
#ifndef ARY_LOG_RECORD_H
#define ARY_LOG_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum {
	ARY_FORMAT_VERSION = 1,			   /* a single node */
	ARY_FORMAT_VERSION_REPLICATED = 2,	   /* a Raft cluster */
	ARY_FORMAT_VERSION_SHARDED = 3,		   /* a single node that is a shard */
	ARY_FORMAT_VERSION_REPLICATED_SHARDED = 4, /* a Raft cluster that is a shard */
	/* the highest version that this program reads */
	ARY_FORMAT_VERSION_MAX = ARY_FORMAT_VERSION_REPLICATED_SHARDED,
	ARY_RECORD_TRAILER_BYTES = 19,
	/* Longer lines are neither written nor read: the search for a newline needs a limit. */
	ARY_RECORD_LINE_BYTES_MAX = 8 * 1024 * 1024,
	/* Values longer than this are written as base64 even if they are text. */
	ARY_RECORD_TEXT_VALUE_BYTES_MAX = 64 * 1024,
	/* Limits for a large value, which is split into Part records: the size of one part, and the
	 * number of parts. */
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
	ARY_OP_SET,    /* the key has this value from here on */
	ARY_OP_RM,     /* tombstone: the key has no value from here on */
	ARY_OP_EXPIRE, /* tombstone for a value that has expired */
	ARY_OP_LOG,    /* first line of an ordinary segment, as opposed to a merged one */
	/* first line of a segment that compaction merged from the segments `base` to `log`. All
	 * lower segments are obsolete */
	ARY_OP_BASE,
	ARY_OP_SEAL, /* last line of a sealed (complete, immutable) segment */
	/* A record without data. It notes one of these: that the store was opened, that it was
	 * closed cleanly, a seq jump, the Raft commit index, or just a time. */
	ARY_OP_MARK,
	/* first line of a segment that compaction merged from the segments `base` to `log`. Unlike
	 * after a Base record, the segments below `base` are still needed */
	ARY_OP_MERGE,
	ARY_OP_PART, /* a chunk of a large value; garbage unless a Set refers to it */
	/* Only in a replicated store: */
	ARY_OP_TERM,	  /* a new Raft term and leader; aborts unfinished uploads */
	ARY_OP_MEMBERS,	  /* the Raft configuration from here on */
	ARY_OP_DROP,	  /* aborts an upload: no Set will refer to its parts */
	ARY_OP_PLACEMENT, /* "Places" on disk: the store is sharded from here on */
	ARY_OP_JUMP,	  /* a seq jump: follows the record `prev`, and skips the seqs in between */
	/* a valid record of a later version, which this version does not understand */
	ARY_OP_UNKNOWN,
};

/* The largest seq, 2^53 - 1: every JSON reader can hold it exactly. */
#define ARY_SEQ_MAX ((UINT64_C(1) << 53) - 1)

/* A gap of at least this many seqs between two records counts as a seq jump. A restore needs no
 * jump if the store's seq is already more than this far above the source store's. */
#define ARY_SEQ_JUMP_MIN (UINT64_C(1) << 31)

/* Refers to a large value, which is stored in Part records. All zero: the value is not large. */
struct ary_record_large {
	uint64_t upload; /* identifies the parts: the seq of the first part */
	uint64_t count;
	uint64_t part_bytes; /* size of each part except the last, which has the rest */
	uint64_t size;	     /* of the whole value */
};

/* The longest TTL: a hundred years. */
#define ARY_TTL_SECONDS_MAX UINT64_C(3155760000)

/* X-macro of the attributes that are short ASCII strings, called "words": Content-Type and
 * Content-Encoding. WORD gets the field's name and its maximum size in bytes. Records have these
 * fields in this order. All code that stores, reads or checks them is generated from this list. */
#define ARY_ATTRIBUTE_WORDS(WORD) \
	WORD(type, ARY_RECORD_TYPE_BYTES_MAX) \
	WORD(encoding, ARY_RECORD_TYPE_BYTES_MAX)

#define ARY_ATTRIBUTE_MEMBER(name, bytes_max) struct ary_bytes name;
#define ARY_ATTRIBUTE_NUMBER(name, bytes_max) ARY_ATTRIBUTE_TEXT_##name,

/* The attributes of a value, all optional. Log records, writes, imported lines and read results all
 * embed this struct. */
struct ary_attributes {
	ARY_ATTRIBUTE_WORDS(ARY_ATTRIBUTE_MEMBER)
	uint64_t expires_ms;	 /* the value expires at this time; 0: never */
	struct ary_bytes meta;	 /* user metadata, as in meta.h */
	struct ary_bytes sha256; /* digest of the value: 32 bytes */
};

/* The indexes of the byte-string attributes in ary_attributes_texts, and their count. */
enum {
	ARY_ATTRIBUTE_WORDS(ARY_ATTRIBUTE_NUMBER) ARY_ATTRIBUTE_TEXT_meta,
	ARY_ATTRIBUTE_TEXT_sha256,
	ARY_ATTRIBUTE_TEXTS,
};

/* Fills TEXTS with pointers to the byte-string fields of ATTRIBUTES, for callers that copy or send
 * all of them. */
void ary_attributes_texts(struct ary_attributes *attributes,
			  struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS]);

/* The total size of the byte-string fields of ATTRIBUTES. */
size_t ary_attributes_size(const struct ary_attributes *attributes);

/* Checks that a record can store ATTRIBUTES. Fails with INVALID or TOO_LARGE if it cannot. */
ARY_MUST_CHECK enum ary_status ary_attributes_check(const struct ary_attributes *attributes,
						    struct ary_error *err);

/* Refers to an archive file, `history/SEQ-ID.log` (store/archive/table.h). All zero: none. */
struct ary_archive_ref {
	uint64_t seq; /* `seq` and `id` make the file's name */
	uint32_t id;
	uint64_t time_ms; /* the time of the record with `seq` */
};

/* The fields of a Seal that describe the archive, the files that keep the records dropped by
 * compaction (FORMAT.md, "History"). */
struct ary_record_archive {
	/* Only in the Seal of a merged segment: whether `since` and `since_ms` are present. `since`
	 * is the history horizon: all later changes are known. `since_ms` is its time. */
	bool has_since;
	uint64_t since;
	uint64_t since_ms;
	/* Only in the Seal of a merged segment: the horizons of excepted prefixes
	 * (store/archive/horizons.h). Empty: absent. */
	struct ary_bytes except;
	/* In the Seal of a merged segment: the newest archive file. In the Seal of an archive file:
	 * the archive file before it. */
	struct ary_archive_ref newest;
	/* Only in the Seal of an archive file: the total size of the segments before the compaction
	 * that wrote the file. 0: the field is absent. */
	uint64_t log_bytes;
};

/* A decoded record. Its byte strings are borrowed: from the caller when encoding, and from the line
 * or the scratch buffer after decoding. Fields that do not belong to `op` are zero. */
struct ary_record {
	uint64_t seq;
	uint64_t time_ms;
	enum ary_op op;
	struct ary_bytes key;	       /* Set, Rm, Expire: at least 1 byte, any bytes */
	struct ary_bytes value;	       /* Set, Part */
	struct ary_record_large large; /* Set of a large value: replaces `value` */
	uint64_t upload; /* Part, Drop: the upload's id, which is the seq of its first part */
	uint64_t part;	 /* Part: its index in the upload, from 0 */
	struct ary_attributes attributes; /* of a Set's value */
	/* Set, Rm: seq of the key's record that this one replaces; 0: none, or not recorded.
	 * Expire: seq of the Set whose value expired. Jump: seq of the record before it */
	uint64_t prev;
	struct ary_bytes by; /* Set, Rm: name of the access token that wrote it, or empty */
	/* Set, Rm: the seq of the last record of its atomic batch, which may be its own; 0: not in
	 * a batch */
	uint64_t batch;
	bool has_durable;
	uint64_t durable_bytes; /* bytes of this segment that were fsynced before this record */
	uint64_t log;		/* Log, Base, Merge: the number of the segment */
	uint64_t version;	/* Log, Base, Merge: one of ARY_FORMAT_VERSION... */
	/* In a Term record: the new Raft term. In a cluster's Log record: the term of the previous
	 * record */
	uint64_t term;
	/* Members: the Raft configuration as a JSON array; see members.h */
	struct ary_bytes members;
	/* Term, Members: printable ASCII (store/timeline/timeline.h); empty: absent */
	struct ary_bytes timelines;
	uint64_t base; /* Base, Merge: the lowest segment that was merged */
	/* Base, Merge: this segment has no Set that was overwritten or removed at this seq or
	 * before. 0 if the record lacks this field */
	uint64_t cleaned;
	/* Base, Merge: how many merged segments the store has ever written, including this one. 0
	 * if the record has neither `merges` nor `others` */
	uint64_t merges;
	/* Base, Merge: a fingerprint of all other merged segments that were in use, to detect an
	 * inconsistent copy of the folder. It is the CRC-32C of the checksum digits of their first
	 * lines, in ascending order */
	uint64_t others;
	uint64_t lines;	     /* Seal: how many lines come before it in this file */
	bool has_purged_seq; /* Seal: whether `purged_seq` is present */
	/* In a Seal record: the highest seq of a tombstone that compaction has purged; 0: none. A
	 * change feed cannot resume from a lower seq. On disk, the field is called "forgotten". */
	uint64_t purged_seq;
	/* In the Seal of a merged segment: the seq that the log must reach. The merge may have
	 * dropped records because later records, up to this seq, superseded them. 0: absent */
	uint64_t needs;
	const struct ary_record_archive *archive; /* Seal: borrowed; NULL: no archive fields */
	bool clean;	    /* Mark: everything before it was synced and the store was closed */
	bool has_committed; /* Mark: whether `committed` is present */
	/* Mark, in a cluster: the Raft commit index. A quorum has all records up to this seq, and
	 * they are never truncated */
	uint64_t committed;
	/* The durability mode: "always", "interval" or "never". It is stated in a Log record, and
	 * in the Mark that follows an open of the store or a seq jump. Empty in other Marks. */
	struct ary_bytes durability;
};

/* Appends the line of RECORD to OUT. Keys and values may be any bytes. RECORD must be valid, or the
 * process aborts: the caller checks sizes, ary_attributes_check and ary_record_large_valid.
 * CORRUPT if a number is above ARY_SEQ_MAX, except `time_ms`, which is clamped to it.
 * TOO_LARGE if the line is longer than ARY_RECORD_LINE_BYTES_MAX. NO_MEMORY. On failure OUT is
 * unchanged. */
ARY_MUST_CHECK enum ary_status ary_record_encode(const struct ary_record *record,
						 struct ary_buf *out, struct ary_error *err);

/* Returns an upper bound for the length of RECORD's encoded line, newline included. The bound
 * depends only on the sizes of RECORD's byte strings. */
uint64_t ary_record_line_bytes_max(const struct ary_record *record);

/* Whether WORD is printable ASCII, and at most BYTES_MAX bytes long. */
bool ary_record_word_valid(struct ary_bytes word, size_t bytes_max);

/* Whether TYPE, a content type, content coding or durability mode, is printable ASCII of at most
 * ARY_RECORD_TYPE_BYTES_MAX. */
bool ary_record_type_valid(struct ary_bytes type);

/* Whether LARGE is valid in a Set with SEQ: its numbers fit together and are within the limits, and
 * the upload began before the Set. */
bool ary_record_large_valid(const struct ary_record_large *large, uint64_t seq);

/* Whether OP is that of a segment's first record: Log, Base or Merge. */
static inline bool ary_record_is_header(enum ary_op op)
{
	return op == ARY_OP_LOG || op == ARY_OP_BASE || op == ARY_OP_MERGE;
}

/* Whether OP is a control record without data: Log, Base, Merge, Seal or Mark. In a cluster these
 * records are not replicated; each node writes its own. */
bool ary_record_is_local(enum ary_op op);

/* In a replicated store: returns the seq of the Raft entry that comes before the entry RECORD. */
static inline uint64_t ary_record_before(const struct ary_record *record)
{
	return record->op == ARY_OP_JUMP ? record->prev : record->seq - 1;
}

/* Returns the eight hexadecimal digits of the checksum in the intact LINE. They are not parsed:
 * each byte of the result is one character. The digits of a merged segment's first line serve as
 * the segment's fingerprint. */
uint64_t ary_record_crc_digits(struct ary_bytes line);

/* The size in bytes of part NUMBER (from 0) of the large value LARGE. */
uint64_t ary_record_part_bytes(const struct ary_record_large *large, uint64_t number);

/* Writes the trailer at OUT: the checksum of the bytes from LINE to OUT, the closing brace and a
 * newline. Returns the end, which is OUT + ARY_RECORD_TRAILER_BYTES. */
uint8_t *ary_record_put_trailer(uint8_t *out, const uint8_t *line);

/* Whether LINE (newline included) ends in a well-formed trailer with the right checksum. */
bool ary_record_intact(struct ary_bytes line);

/* Decodes LINE (newline included). It verifies the checksum itself, so the caller need not call
 * ary_record_intact.
 * Views in OUT borrow from LINE or from SCRATCH. SCRATCH is emptied first and must outlive these
 * views; the next line may use it again.
 * A line in the form that this program writes is parsed directly. Any other valid JSON object is
 * parsed by jansson, so unknown fields and another order of fields are accepted, too.
 * CORRUPT if the checksum is wrong, LINE is not JSON, or a field is missing or malformed.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_record_decode(struct ary_bytes line, struct ary_buf *scratch,
						 struct ary_record *out, struct ary_error *err);

/* As ary_record_decode, but may decode a value of TARGET.size bytes straight into TARGET, which
 * saves the caller a copy. If `value` does not point to TARGET afterwards, the bytes of TARGET are
 * undefined. */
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
