/* SPDX-License-Identifier: MIT */
/* Promise: any bytes are the note of `restore --continue`, or are refused as damaged. Whatever that
 * note has said, the next one reads back as it was written, and keeps the backups with later
 * writes. If it is cut off, it lets no further backup rotate.
 *
 * Each line of the input gets a checksum, unless it begins with '!'. The input's size chooses the
 * backup that is restored. */
/* Tier: asan */
#include "app/backup/note.h"
#include "fuzz/checksums.h"
#include "fuzz/fuzz.h"
#include "lib/sim/env.h"

const char fuzz_name[] = "note";
const unsigned long fuzz_runs = 5000;

enum { FILES = 4, SERIES = 5, NEW_STORE = 99 };

struct world {
	struct sim_env sim;
	struct ary_backup_file files[FILES];
	struct ary_backup_folder folder;
};

/* Makes a folder with the note TEXT, and reads that. Backups 1 and 2 are of store 1, and backups 3
 * and 4 of store 2. Backup N ends at revision 10 * N. */
static enum ary_status open_world(struct world *world, struct ary_bytes text)
{
	static char path[] = "backups/logs";
	struct ary_error err;

	for (size_t i = 0; i < FILES; i++) {
		const uint64_t number = FILES - i;
		const uint64_t store = (number + 1) / 2;

		world->files[i] = (struct ary_backup_file){
			.number = number,
			.store = store,
			.last = {.end = 1, .store = store, .seq = 10 * number, .series = SERIES},
		};
	}
	world->folder =
		(struct ary_backup_folder){.path = path, .files = world->files, .count = FILES};
	sim_env_init_durable(&world->sim);
	ARY_CHECK(ary_dir_open(&world->sim.env, path, true, &world->folder.dir, &err) == ARY_OK);
	sim_disk_put(&world->sim.disk, ARY_BACKUP_NOTE, text);
	enum ary_status status = ary_backup_note_read(&world->folder, &err);
	ARY_CHECK(status == ARY_OK || status == ARY_CORRUPT);
	return status;
}

static void close_world(struct world *world)
{
	ary_dir_close(world->folder.dir);
	sim_env_release(&world->sim);
}

static bool rotates(const struct world *world, size_t index)
{
	return ary_backup_note_rotates_with(&world->files[index]) == NEW_STORE;
}

/* Checks TEXT, the note of WRITTEN. */
static void check_round_trip(const struct world *written, struct ary_bytes text)
{
	struct world again;

	ARY_CHECK(open_world(&again, text) == ARY_OK);
	ARY_CHECK(ary_backup_note_owner(&again.folder) == NEW_STORE);
	ARY_CHECK(again.folder.note.seq == written->folder.note.seq);
	ARY_CHECK(ary_backup_folder_last_number(&again.folder) >= FILES);
	for (size_t i = 0; i < FILES; i++)
		ARY_CHECK(rotates(&again, i) == rotates(written, i));
	close_world(&again);
}

static void check_cut_off(const struct world *written, struct ary_bytes text)
{
	struct world again;

	(void)open_world(&again, text);
	for (size_t i = 0; i < FILES; i++)
		ARY_CHECK(!rotates(&again, i) || rotates(written, i));
	close_world(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const size_t restored = size % FILES;
	struct ary_buf text = {.size = 0};
	struct ary_error err;
	struct world world;

	fuzz_add_checksums((struct ary_bytes){data, size}, &text);
	(void)open_world(&world, ary_buf_view(&text));
	ary_backup_note_take_over(&world.folder, NEW_STORE, restored, &world.files[restored].last);
	for (size_t i = 0; i <= restored; i++)
		ARY_CHECK(rotates(&world, i) == (i == restored));
	ARY_CHECK(ary_backup_note_stage(&world.folder, &err) == ARY_OK &&
		  ary_backup_note_commit(&world.folder, &err) == ARY_OK);
	const struct ary_bytes note =
		ary_buf_view(sim_disk_find(&world.sim.disk, ARY_BACKUP_NOTE).bytes);
	check_round_trip(&world, note);
	check_cut_off(&world, (struct ary_bytes){note.data, size * 7 % note.size});
	close_world(&world);
	ary_buf_release(&text);
	return 0;
}
