import { type Log, ROOT } from "../log.ts";
import type { Replicas } from "../replicas.ts";

/** A replica with runs to visit. It is a node of one leftist heap: the queue of turns, or the replicas that wait for another. */
interface Turn {
  readonly replica: number;
  /** The position among the replicas, sorted by id. */
  readonly rank: number;
  /** The index of the next run, and the number of operations before it. */
  place: number;
  known: number;
  /** The replicas whose next run refers to an element that this replica has yet to visit. */
  waiting: Turn | undefined;
  /** In the queue, the time of the turn. While waiting, the sequence number of the missing element. */
  key: number;
  depth: number;
  left: Turn | undefined;
  right: Turn | undefined;
}

/**
 * Visits the runs of the given replicas from the given sequence numbers on, in an order that depends only on the operations.
 * Replicas take turns in rounds, sorted by id. Each replica is visited until one of its operations refers to an element that has
 * not been visited yet. Parents precede their children, and targets precede their removals, so at least one replica can always
 * continue.
 *
 * If each writer continues the text of the previous writer, there are nearly as many rounds as writers. So a replica gets a turn
 * only when it can continue, and the cost is O(runs × log replicas).
 */
export function inCanonicalOrder(
  { log, replicas }: { readonly log: Log; readonly replicas: Replicas },
  from: Iterable<readonly [replica: number, seq: number]>,
  visit: (replica: number, run: number) => void,
): void {
  const starts = [...from].filter(([replica, seq]) => seq < log.next(replica));
  starts.sort((a, b) => replicas.compare(b[0], a[0]));
  const turns = new Map<number, Turn>();
  let queue: Turn | undefined;
  for (const [replica, known] of starts) {
    const [rank, place] = [starts.length - turns.size - 1, log.placeOf(replica, known)];
    queue = {
      replica,
      rank,
      place,
      known,
      waiting: undefined,
      key: rank,
      depth: 1,
      left: queue,
      right: undefined,
    };
    turns.set(replica, queue);
  }
  while (queue !== undefined) {
    const turn: Turn = queue;
    const { replica, rank, key: now } = turn;
    queue = merged(turn.left, turn.right);
    for (; turn.place < log.runCount(replica); turn.place++) {
      const run = log.run(replica, turn.place);
      const ref = log.refReplica(run);
      const other = ref === ROOT || ref === replica ? undefined : turns.get(ref);
      if (other !== undefined && log.highestRef(run) >= other.known) {
        other.waiting = added(other.waiting, turn, log.highestRef(run));
        break;
      }
      visit(replica, run);
      turn.known = log.last(run) + 1;
    }
    for (let next = turn.waiting; next !== undefined && next.key < turn.known; next = turn.waiting) {
      turn.waiting = merged(next.left, next.right);
      queue = added(queue, next, now + ((next.rank - rank + starts.length) % starts.length));
    }
  }
}

function added(heap: Turn | undefined, turn: Turn, key: number): Turn | undefined {
  turn.key = key;
  turn.depth = 1;
  turn.left = turn.right = undefined;
  return merged(heap, turn);
}

function merged(a: Turn | undefined, b: Turn | undefined): Turn | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  if (b.key < a.key) return merged(b, a);
  const rest = merged(a.right, b)!;
  if ((a.left?.depth ?? 0) < rest.depth) {
    a.right = a.left;
    a.left = rest;
  } else a.right = rest;
  a.depth = (a.right?.depth ?? 0) + 1;
  return a;
}
