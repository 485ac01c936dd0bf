/* SPDX-License-Identifier: MIT */
/* Forwards to a command the signals that its wrapper gets, so that each arrives once. The command
 * shares the wrapper's process group, and with it the terminal and job control. So a signal for the
 * group has reached the command already, and one for the wrapper alone has not.
 *
 * The kernel does not say whom else a signal has reached, so a *witness* does: an idle sibling of
 * the command in the same group. The witness is a shell. A fork of this program would also get what
 * `pkill -f` or `pidof` mean for the wrapper alone. The relay runs in the parent of both, which has
 * left the group.
 *
 *   besides the wrapper, the signal reached   it was sent to    the relay sends it to
 *   not the witness                           the wrapper       the command
 *   the witness                               the group         the command's group, if another
 *   the witness and the relay                 every process     nobody
 *
 * Threads: one, with all signals blocked. Limits: without /bin/sh there is no witness. Only the
 * signals of the terminal are then known to be for the group. */
#ifndef ARY_ENV_SUPERVISOR_SIGNAL_RELAY_H
#define ARY_ENV_SUPERVISOR_SIGNAL_RELAY_H

#include <stdbool.h>
#include <stdint.h>

/* The signals that are forwarded have numbers below this. */
enum { ARY_SIGNAL_RELAY_NUMBERS = 32 };

struct ary_signal_relay {
	int socket;	 /* to the witness, for poll; -1: there is no witness */
	uint64_t due_ms; /* when ary_signal_relay_advance has work; UINT64_MAX: never */

	/* The remaining fields are private. Sets of signals have one bit for each number. */
	int command;
	int group;	   /* the process group of the wrapper */
	int witness;	   /* 0: none */
	uint32_t gathered; /* the signals that wait for `due_ms` */
	uint32_t asked;	   /* the signals that wait for the witness's answer */
	/* until when the witness's report of a signal counts */
	uint64_t witnessed_until_ms[ARY_SIGNAL_RELAY_NUMBERS];
};

/* Whether the signal NUMBER is forwarded: HUP, INT, QUIT, TERM, USR1, USR2 or ALRM. */
bool ary_signal_relay_forwards(int number);

/* Starts the witness for the child COMMAND, and waits until the witness is ready. This process must
 * still be in the wrapper's group. */
void ary_signal_relay_open(struct ary_signal_relay *relay, int command);

/* Takes the signal NUMBER, which the wrapper has got. IS_FOR_GROUP: it is known to be a signal for
 * the group, as one from the terminal is. */
void ary_signal_relay_add(struct ary_signal_relay *relay, int number, bool is_for_group,
			  uint64_t now_ms);

/* Forwards the signals that are due. Call this at `due_ms`, and when `socket` is readable. */
void ary_signal_relay_advance(struct ary_signal_relay *relay, uint64_t now_ms);

/* Tells RELAY that the child PID has been reaped. If that is the command, RELAY closes: it drops
 * the signals that wait, and kills and reaps the witness. */
void ary_signal_relay_note_exit(struct ary_signal_relay *relay, int pid);

#endif
