/* SPDX-License-Identifier: MIT */
/* Checks and counts the messages of the simulated cluster. A wrong translation between seqs and
 * libraft's indexes shows here first, often long before it harms a log.
 *
 * Threads: one. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_CHECKS_H
#define ARY_TESTS_LIB_CLUSTER_SIM_CHECKS_H

#include "lib/cluster/sim_driver.h"

/* Checks MESSAGE, which the node `self` wants to send. False: the simulation has failed. */
bool sim_checks_sent(struct sim_cluster *cluster, const struct ary_raft_message *message);

/* Counts the hard cases that MESSAGE brings to its receiver. Call this before Raft gets it. */
void sim_checks_count(struct sim_cluster *cluster, const struct sim_message *message);

/* Checks that the receiver of the InstallSnapshot MESSAGE cannot get the entries instead. */
void sim_checks_copy(struct sim_cluster *cluster, const struct sim_message *message);

/* Checks that a leader that receives MESSAGE counts only a record that the sender has. Call
 * this after Raft has got MESSAGE. */
void sim_checks_match(struct sim_cluster *cluster, const struct sim_message *message);

#endif
