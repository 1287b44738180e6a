/* What every specification needs, so that a search and a replay can share its steps. See spin.ts. */

/* Sets of up to four nodes. */
#define ONLY(n)         (1 << (n))
#define ALL             (ONLY(NODES) - 1)
#define IN(n, s)        ((s) >> (n) & 1)
#define COUNT(s)        (IN(0, s) + IN(1, s) + IN(2, s) + IN(3, s))
#define MAJORITY(s, of) (2 * COUNT((s) & (of)) > COUNT(of))
/* Whether P(m, n) holds for some node m. */
#define SOME(P, n)      (P(0, n) || P(1, n) || P(2 % NODES, n) || P(3 % NODES, n))

/* Spin prints the condition of a failed assertion, so the condition is a variable with a telling name. */
#define promise(name, holds) name = (holds); assert(name)

#ifdef REPLAY
hidden byte stepIsAllowed, stateMatches;
#define when(rule)    stepIsAllowed = (rule); assert(stepIsAllowed)
#define expect(state) stateMatches = (state); assert(stateMatches)

/* A recorded step is a line of numbers on standard input: its kind, and its arguments. The kind is 0 at the end. */
int kind, arg[11];
inline readStep() {
  c_code {
    int i;
    if (scanf("%d", &now.kind) != 1) now.kind = 0;
    for (i = 0; i < 11 && now.kind != 0; i++) scanf("%d", &now.arg[i]);
    puts(now.kind != 0 ? "@step" : "@end");
  }
}
#else
#define when(rule) (rule)

/* A search with a GOAL fails when it reaches that state. This proves that the promises are not kept for lack of steps. */
#ifdef GOAL
hidden byte goalIsNotReached;
#define STEP(step) d_step { step; goalIsNotReached = !(GOAL); assert(goalIsNotReached) }
#else
#define STEP(step) d_step { step; skip }
#endif
#endif
