/* SPDX-License-Identifier: MIT */
/* Signals for a whole tree of processes. A process group would not do: programs such as `timeout`
 * and shells start groups of their own. The tree is read from /proc.
 *
 * Threads: one, and no other may wait for children. */
#ifndef ARY_ENV_SUPERVISOR_DESCENDANTS_H
#define ARY_ENV_SUPERVISOR_DESCENDANTS_H

/* Makes this process a subreaper: it becomes the parent of descendants that lose theirs. So they
 * stay in its tree. */
void ary_descendants_adopt(void);

/* Sends the signal NUMBER to the process FIRST (0: none), and then to the other descendants of this
 * process. Misses a process that starts meanwhile. FIRST also gets the signal if /proc is missing.
 * Returns a process that this one may not signal, such as one of sudo; 0: there is none. */
int ary_descendants_signal(int number, int first);

#endif
