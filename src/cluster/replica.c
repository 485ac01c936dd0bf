/* SPDX-License-Identifier: MIT */
/* Routes each write: a single node submits it to its own store, and a node of a cluster sends it to
 * the leader (cluster/forward.h). */
#include <stdbool.h>
#include <stdlib.h>

#include "cluster/replica.h"
#include "base/alloc.h"
#include "base/check.h"
#include "cluster/cluster_private.h"
#include "env/thread.h"
#include "store/history/worker.h"
#include "store/update/update.h"

struct ary_replica {
	struct ary_store *store;
	struct ary_cluster *cluster; /* NULL: the store is standalone */
	struct ary_wait_group writes;
	struct ary_mutex lock;
	_Atomic bool closed; /* new writes are refused (shutdown); set under `lock` */
};

struct ary_replica *ary_replica_solo(struct ary_store *store)
{
	struct ary_replica *replica = ARY_NEW(struct ary_replica);
	replica->store = store;
	ary_wait_group_init(&replica->writes);
	ary_mutex_init(&replica->lock);
	return replica;
}

struct ary_replica *ary_replica_clustered(struct ary_store *store, struct ary_cluster *cluster)
{
	struct ary_replica *replica = ary_replica_solo(store);
	replica->cluster = cluster;
	return replica;
}

struct ary_cluster *ary_replica_cluster(const struct ary_replica *replica)
{
	return replica->cluster;
}

void ary_replica_read(struct ary_replica *replica, struct ary_read *batch)
{
	ary_read_index_begin_batch(&replica->cluster->read_index, batch);
}

void ary_replica_destroy(struct ary_replica *replica)
{
	if (replica == NULL)
		return;
	ARY_CHECK(ary_wait_group_wait(&replica->writes, 0));
	ary_mutex_release(&replica->lock);
	ary_wait_group_release(&replica->writes);
	free(replica);
}

struct ary_store *ary_replica_store(struct ary_replica *replica)
{
	return replica->store;
}

/* Calls the original `done` of WRITE, and only then stops counting WRITE as in flight. So after a
 * drain, no caller still waits for a result. `done` is restored first, because the caller may
 * propose the write again, even from within `done`. */
static void write_done(struct ary_write *write)
{
	struct ary_replica *replica = write->replica_context;
	write->done = write->replica_done;
	write->done(write);
	ary_wait_group_leave(&replica->writes);
}

/* Fails with SHUTDOWN, or with READ_ONLY while the disk hangs. */
static enum ary_status check_gate(const struct ary_replica *replica, struct ary_error *err)
{
	if (atomic_load(&replica->closed))
		return ary_fail(err, ARY_SHUTDOWN, "the server is shutting down");
	if (ary_store_is_hung(replica->store))
		return ary_fail(err, ARY_READ_ONLY, ARY_HUNG_TEXT);
	return ARY_OK;
}

/* Counts the write as in flight before checking `closed`. So once ary_replica_drain has found no
 * write in flight, none can follow. */
void ary_replica_propose(struct ary_replica *replica, struct ary_write *write)
{
	ary_wait_group_enter(&replica->writes);
	enum ary_status status = check_gate(replica, &write->error);
	if (status != ARY_OK) {
		write->status = status;
		write->done(write);
		ary_wait_group_leave(&replica->writes);
		return;
	}
	write->replica_done = write->done;
	write->replica_context = replica;
	write->done = write_done;
	if (replica->cluster != NULL)
		ary_forwards_propose(&replica->cluster->forwards, write);
	else if (write->op == ARY_WRITE_UPDATE)
		ary_update_submit(replica->store, write);
	else
		ary_store_submit(replica->store, write);
}

static void refuse_compaction(struct ary_compaction_request *request, const struct ary_error *err)
{
	request->report = (struct ary_compaction_report){.state = ARY_COMPACTION_IDLE};
	request->report.status = err->status;
	request->report.error = *err;
	request->done(request);
}

/* Calls the store under the lock. Otherwise REQUEST could be queued after the shutdown
 * (ary_replica_close_gate) has refused the waiting requests. */
void ary_replica_compact(struct ary_replica *replica, struct ary_compaction_request *request)
{
	struct ary_error err;
	ary_mutex_lock(&replica->lock);
	bool open = check_gate(replica, &err) == ARY_OK;
	if (open)
		ary_store_compact(replica->store, request);
	ary_mutex_unlock(&replica->lock);
	if (!open)
		refuse_compaction(request, &err);
}

/* Also fails the requests that wait for a compaction or a history query, because these may take
 * long. The compaction itself runs on until the store is closed. */
void ary_replica_close_gate(struct ary_replica *replica)
{
	ary_mutex_lock(&replica->lock);
	replica->closed = true;
	ary_mutex_unlock(&replica->lock);
	ary_store_compact_refuse(replica->store);
	ary_history_worker_stop(replica->store);
}

void ary_replica_leave_cluster(struct ary_replica *replica)
{
	if (replica->cluster == NULL)
		return;
	ary_cluster_catch_up(replica->cluster);
	ary_cluster_close_gate(replica->cluster);
}

enum ary_status ary_replica_drain(struct ary_replica *replica, uint64_t timeout_ms)
{
	return ary_wait_group_wait(&replica->writes, timeout_ms) ? ARY_OK : ARY_BUSY;
}
