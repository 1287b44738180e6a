/*
 * How nodes with empty disks decide whether they found a cluster or join one. See ../../../protocols/raft/spec/README.md.
 *
 * Each `inline` that begins with `when` is a step of the protocol. The search takes the steps in every order. The replay takes
 * those that the real code took, and fails if a `when` is false. Each NO_... switch takes one rule out.
 */
#define NODES 3
#include "steps.pml"

#define UNDECIDED 0
#define DECIDING  1  /* it has decided, but still answers as before, because the decision is not stored yet */
#define DECIDED   2

/* A list has the disk of each node, or 0. A charter is the list of the first voters. */
#define LIST(n, d)    ((d) << (5 * (n)))
#define DISK_IN(l, n) ((l) >> (5 * (n)) & 31)
#define NAMED(l)      ((DISK_IN(l, 0) != 0) + 2 * (DISK_IN(l, 1) != 0) + 4 * (DISK_IN(l, 2) != 0))
#define AMONG(l, s)   ((l) & (LIST(0, 31 * IN(0, s)) + LIST(1, 31 * IN(1, s)) + LIST(2, 31 * IN(2, s))))

byte chosen;             /* the first voters: all founders, or the one that restores the backup, or those with a disk */
byte disk[NODES];        /* the identity of the node's disk: 1, 2, ... */
byte phase[NODES];
short charter[NODES];    /* 0 if the node joins */
short data[NODES];       /* the charter of the cluster whose data the disk may have */

/* The current round of questions. */
short fresh[NODES];      /* the undecided nodes that have answered */
short offer[NODES];      /* a charter in an answer that names this disk */
bool sawDecided[NODES];
short proposed[NODES];   /* the result of the round before */

hidden byte x, oneCluster, firstVoterHasItsDisk;

#define VOTERS(n)      (NO_SINGLE_RESTORER -> ONLY(n) : chosen)
#define ALL_FRESH(n)   (!sawDecided[n] && (NAMED(fresh[n]) == ALL || (NO_ALL_FOUNDERS && MAJORITY(NAMED(fresh[n]), ALL))))
#define RESULT(n)      (ALL_FRESH(n) -> AMONG(fresh[n], VOTERS(n)) : 0)
#define SIGNED(m, c)   (phase[m] == DECIDED && charter[m] == (c))
#define SIGNERS(c)     (SIGNED(0, c) + 2 * SIGNED(1, c) + 4 * SIGNED(2, c))

inline endRound(n) { fresh[n] = 0; offer[n] = 0; sawDecided[n] = false; proposed[n] = 0 }

/* The node asks all others again. Their answers to earlier rounds no longer count. */
inline ask(n) {
  when(phase[n] == UNDECIDED);
  proposed[n] = RESULT(n); fresh[n] = LIST(n, disk[n]); offer[n] = 0; sawDecided[n] = false
}

/* m answers n's current round. */
inline answer(m, n) {
  when(m != n && phase[n] == UNDECIDED && fresh[n] != 0 && DISK_IN(fresh[n], m) == 0);
  if
  :: phase[m] != DECIDED -> fresh[n] = fresh[n] + LIST(m, disk[m])
  :: else ->
     sawDecided[n] = true;
     if
     :: DISK_IN(charter[m], n) == disk[n] || (NO_DISK_IN_CHARTER && DISK_IN(charter[m], n) != 0) -> offer[n] = charter[m]
     :: else
     fi
  fi
}

/* All founders were undecided in this round, and the first voters had the same disks in the round before. */
inline found(n) {
  when(phase[n] == UNDECIDED && IN(n, VOTERS(n)) && ALL_FRESH(n) && (proposed[n] == RESULT(n) || NO_SECOND_ROUND));
  charter[n] = RESULT(n); phase[n] = DECIDING; endRound(n)
}

inline adopt(n) {
  when(phase[n] == UNDECIDED && offer[n] != 0);
  charter[n] = offer[n]; phase[n] = DECIDING; endRound(n)
}

inline join(n) {
  when(phase[n] == UNDECIDED && sawDecided[n] && offer[n] == 0);
  phase[n] = DECIDING; endRound(n)
}

/* A cluster can acknowledge writes once a majority of its first voters have stored the charter. */
inline store(n) {
  when(phase[n] == DECIDING);
  phase[n] = DECIDED;
  promise(firstVoterHasItsDisk, charter[n] == 0 || DISK_IN(charter[n], n) == disk[n]);
  if
  :: charter[n] != 0 && MAJORITY(SIGNERS(charter[n]), NAMED(charter[n])) ->
     for (x : 0 .. NODES - 1) {
       promise(oneCluster, data[x] == 0 || data[x] == charter[n]);
       if :: SIGNED(x, charter[n]) -> data[x] = charter[n] :: else fi
     }
  :: else
  fi
}

/* A node that has decided gets the data from any other node. */
inline copy(n) {
  when(phase[n] == DECIDED && (data[0] | data[1] | data[2]) != 0);
  data[n] = data[0] | data[1] | data[2]
}

inline restart(n) {
  when(true);
  endRound(n);
  if :: phase[n] == DECIDING -> phase[n] = UNDECIDED; charter[n] = 0 :: else fi
}

inline wipe(n) {
  when(true);
  endRound(n); disk[n]++; phase[n] = UNDECIDED; charter[n] = 0; data[n] = 0
}

#ifdef REPLAY
/* The kinds are numbered by their order in runs.ts. */
init {
  d_step {
    do
    :: readStep();
       if
       :: kind == 0 -> break
       :: kind == 1 -> chosen = arg[0]
       :: kind == 2 -> expect(disk[arg[0]] == arg[1] && (phase[arg[0]] == DECIDED) == arg[2] && (!arg[2] || charter[arg[0]] == arg[3]))
       :: kind == 3 -> ask(arg[0])
       :: kind == 4 -> answer(arg[0], arg[1])
       :: kind == 5 -> found(arg[0])
       :: kind == 6 -> adopt(arg[0])
       :: kind == 7 -> join(arg[0])
       :: kind == 8 -> store(arg[0])
       :: kind == 9 -> copy(arg[0])
       :: kind == 10 -> restart(arg[0])
       :: kind == 11 -> wipe(arg[0])
       fi
    od;
    skip
  }
}
#else
byte wipes;

active [NODES] proctype nodes() provided (chosen != 0) {
  byte node = _pid;
  do
  :: STEP(ask(node))
  :: STEP(found(node))
  :: STEP(adopt(node))
  :: STEP(join(node))
  :: STEP(store(node))
  :: STEP(restart(node))
  :: STEP(answer(((node + 1) % NODES), node))
  :: STEP(answer(((node + 2) % NODES), node))
  :: STEP(copy(node))
  od
}

active [NODES] proctype wiping() provided (chosen != 0 && wipes < WIPES) {
  byte node = _pid % NODES;
  do :: STEP(wipe(node); wipes++) od
}

init { d_step { disk[0] = 1; disk[1] = 1; disk[2] = 1; chosen = CHOSEN } }
#endif
