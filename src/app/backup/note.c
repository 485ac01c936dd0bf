/* SPDX-License-Identifier: MIT */
#include "app/backup/note.h"

#include <inttypes.h>

#include "app/backup/metadata.h"
#include "base/number.h"
#include "log/line_reader.h"
#include "log/record.h"

#define STAYS ",\"stays\":true"

/* ---- Reading ---- */

static bool read_head(struct ary_bytes rest, struct ary_backup_folder *folder)
{
	struct ary_backup_note note;

	if (!ary_backup_metadata_take_number(&rest, "{\"store\":", &note.store) ||
	    !ary_backup_metadata_take_number(&rest, ",\"series\":", &note.series) ||
	    !ary_backup_metadata_take_number(&rest, ",\"after\":", &note.after) ||
	    !ary_backup_metadata_take_number(&rest, ",\"seq\":", &note.seq) || note.store == 0 ||
	    note.after > ARY_SEQ_MAX)
		return false;
	/* The note may have outlived its series, in a folder that was emptied. */
	note.is_pending = folder->count > 0 && note.series == ary_backup_folder_series(folder) &&
			  ary_backup_folder_last_number(folder) <= note.after;
	folder->note = note;
	return true;
}

static bool read_backup(struct ary_bytes rest, struct ary_backup_folder *folder)
{
	uint64_t number, store, seq;

	if (!ary_backup_metadata_take_number(&rest, "{\"number\":", &number) ||
	    !ary_backup_metadata_take_number(&rest, ",\"store\":", &store) ||
	    !ary_backup_metadata_take_number(&rest, ",\"seq\":", &seq))
		return false;
	bool stays = ary_backup_metadata_take_text(&rest, STAYS);

	for (size_t i = 0; i < folder->count; i++) {
		struct ary_backup_file *file = &folder->files[i];

		if (file->number != number || file->store != store ||
		    (file->last.series != 0 && file->last.series != folder->note.series))
			continue;
		file->heir = folder->note.store;
		/* A released version ignores the note, and may have appended the old store's
		 * writes. */
		file->stays = stays || file->last.seq > seq;
	}
	return true;
}

static bool read_line(const struct ary_line *line, struct ary_backup_folder *folder)
{
	if (line->kind != ARY_LINE_WHOLE || !ary_record_intact(line->bytes))
		return false;
	const struct ary_bytes members = {line->bytes.data,
					  line->bytes.size - ARY_RECORD_TRAILER_BYTES};

	return line->offset == 0 ? read_head(members, folder) : read_backup(members, folder);
}

static enum ary_status read_lines(struct ary_line_reader *reader, struct ary_backup_folder *folder,
				  struct ary_error *err)
{
	for (;;) {
		struct ary_line line;
		enum ary_status status = ary_line_reader_next(reader, &line, err);

		if (status != ARY_OK || (line.kind == ARY_LINE_NONE && folder->note.store != 0))
			return status;
		if (!read_line(&line, folder))
			return ary_fail(err, ARY_CORRUPT, "%s/" ARY_BACKUP_NOTE " is damaged",
					folder->path);
	}
}

enum ary_status ary_backup_note_read(struct ary_backup_folder *folder, struct ary_error *err)
{
	struct ary_line_reader reader;
	struct ary_file *file;
	uint64_t size;
	enum ary_status status =
		ary_file_open(folder->dir, ARY_BACKUP_NOTE, ARY_OPEN_READ, &file, err);

	if (status != ARY_OK)
		return status == ARY_NOT_FOUND ? ARY_OK : status;
	status = ary_file_size(file, &size, err);
	if (status == ARY_OK)
		status = ary_line_reader_open(&reader, file, ARY_BACKUP_NOTE, 0, size, err);
	if (status == ARY_OK) {
		status = read_lines(&reader, folder, err);
		ary_line_reader_close(&reader);
	}
	(void)ary_file_close(file, NULL);
	return status;
}

/* ---- The policy ---- */

uint64_t ary_backup_note_owner(const struct ary_backup_folder *folder)
{
	if (folder->note.is_pending)
		return folder->note.store;
	for (size_t i = 0; i < folder->count; i++)
		if (folder->files[i].store != 0)
			return folder->files[i].store;
	return 0;
}

uint64_t ary_backup_note_rotates_with(const struct ary_backup_file *file)
{
	if (file->number == 0 || file->is_compressed || file->stays)
		return 0;
	return file->heir != 0 ? file->heir : file->store;
}

static bool ends_with(const struct ary_backup_file *file, const struct ary_backup_state *state)
{
	const struct ary_backup_state *last = &file->last;

	return last->end > 0 && last->store == state->store && last->seq == state->seq &&
	       last->timeline == state->timeline;
}

void ary_backup_note_take_over(struct ary_backup_folder *folder, uint64_t store, size_t index,
			       const struct ary_backup_state *state)
{
	uint64_t owner = ary_backup_note_owner(folder);
	uint64_t after = ary_backup_folder_last_number(folder);

	for (size_t i = 0; i < folder->count; i++) {
		struct ary_backup_file *file = &folder->files[i];
		uint64_t rotates_with = ary_backup_note_rotates_with(file);

		/* An older backup goes on as it did: it stays unless the old store would have
		 * removed it. */
		if (i <= index)
			file->stays = !ends_with(file, state);
		else if (rotates_with != 0 && rotates_with != owner)
			file->stays = true;
		file->heir = store;
	}
	folder->note = (struct ary_backup_note){
		.store = store,
		.series = ary_backup_folder_series(folder),
		.after = after,
		.seq = state->seq,
		.is_pending = true,
	};
}

/* ---- Writing ---- */

static bool append_backup(const struct ary_backup_file *file, struct ary_buf *out)
{
	size_t start = out->size;

	/* A folder can have years of compressed backups, which never rotate anyway. */
	if (file->number == 0 || (file->is_compressed && !file->stays))
		return true;
	return ary_buf_printf(out,
			      "{\"number\":%" PRIu64 ",\"store\":%" PRIu64 ",\"seq\":%" PRIu64 "%s",
			      file->number, file->store, file->last.seq,
			      file->stays ? STAYS : "") &&
	       ary_backup_metadata_end_line(out, start);
}

enum ary_status ary_backup_note_stage(const struct ary_backup_folder *folder, struct ary_error *err)
{
	const struct ary_backup_note *note = &folder->note;
	struct ary_buf text = {.size = 0};
	bool done = ary_buf_printf(&text,
				   "{\"store\":%" PRIu64 ",\"series\":%" PRIu64
				   ",\"after\":%" PRIu64 ",\"seq\":%" PRIu64,
				   note->store, note->series, note->after, note->seq) &&
		    ary_backup_metadata_end_line(&text, 0);

	for (size_t i = 0; done && i < folder->count; i++)
		done = append_backup(&folder->files[i], &text);
	enum ary_status status =
		done ? ary_backup_metadata_stage(folder->dir, ary_buf_view(&text), err)
		     : ary_fail(err, ARY_NO_MEMORY, "no memory for the note");
	ary_buf_release(&text);
	return status;
}

enum ary_status ary_backup_note_commit(const struct ary_backup_folder *folder,
				       struct ary_error *err)
{
	return ary_backup_metadata_commit(folder->dir, ARY_BACKUP_NOTE, err);
}
