/* Takes the steps of group.pml that recorder.ts has recorded. The kinds are numbered by their order there. */

byte recoveredLog, lastCommitted[NODES];
hidden byte isCommitted;

/* A member that was not wiped stops when it hears from the recovered group, if that group lacks an entry that it has committed. */
#define DIVERGES(m, unused) (latestRecovery != 0 && term[m] >= latestRecovery && !CURRENT(last[m]) && \
                             !HOLDS(recoveredLog, lastCommitted[m]))

/*
 * What the real node says about itself. A copy may remember a vote that the specification has dropped. A node that has not been
 * told its charter knows no marks.
 */
inline state(n, t, itsRole, log, itsMark, itsVoters, itsOutgoing, itsCommit, voted) {
  isCommitted = itsCommit == 0;
  for (x : 1 .. entries) { isCommitted = isCommitted || (COMMITTED(x) && HOLDS(x, itsCommit)) };
  expect(term[n] == t && role[n] == itsRole && last[n] == log && mark[n] == itsMark && isCommitted &&
         (itsVoters == 0 || VOTERS(n) == itsVoters) && outgoing[log] == itsOutgoing && (voted || !hasVoted[n]));
  lastCommitted[n] = itsCommit
}

init {
  d_step {
    do
    :: readStep();
       if
       :: kind == 0 -> break
       :: kind == 1 -> state(arg[0], arg[1], arg[2], arg[3], arg[4], arg[5], arg[6], arg[7], arg[8])
       :: kind == 2 -> stepDown(arg[0], arg[1])
       :: kind == 3 -> campaign(arg[0], arg[1])
       :: kind == 4 -> vote(arg[0], arg[1], arg[2], arg[3], arg[4])
       :: kind == 5 -> win(arg[0])
       :: kind == 6 -> append(arg[0])
       :: kind == 7 -> follow(arg[0], arg[1], arg[2])
       :: kind == 8 -> commit(arg[0], arg[1])
       :: kind == 9 -> bind(arg[0])
       :: kind == 10 -> change(arg[0], arg[1], arg[2])
       :: kind == 11 -> wipe(arg[0], arg[1])
       :: kind == 12 -> restore(arg[0], arg[1], arg[2], arg[3])
       :: kind == 13 -> askPeers(arg[0])
       :: kind == 14 -> draft(arg[0], arg[1])
       :: kind == 15 -> promiseCharter(arg[0], arg[1])
       :: kind == 16 -> openCharter(arg[0])
       :: kind == 17 -> completeAdoption(arg[0], arg[1])
       :: kind == 18 -> adopt(arg[0], arg[1], arg[2], arg[3])
       :: kind == 19 -> takeCharter(arg[0], arg[1])
       :: kind == 20 -> useRecord(arg[0])
       :: kind == 21 -> recover(arg[0], arg[1]); recoveredLog = entries
       :: kind == 22 -> dropCharter(arg[0], arg[1])
       :: kind == 23 -> dropLog(arg[0], arg[1])
       :: kind == 24 -> drawMark(arg[0])
       :: kind == 25 -> when(SOME(DIVERGES, 0))  /* A node has stopped with an error. */
       fi
    od;
    skip
  }
}
