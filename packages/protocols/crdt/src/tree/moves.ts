import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { CorruptBytesError } from "../errors.ts";
import type { DotStore } from "../kernel/dot-store.ts";
import { areIn, readDot, readSorted, writeDot } from "../kernel/dots.ts";
import { TIME_MAX } from "../registers/lww-register.ts";
import { compareMoves, type Move, MoveLog, treeRoot } from "./move-log.ts";
import { readPosition, writePosition } from "./position.ts";

/** The kinds of moves. The last one has a position among the siblings. */
const REMOVED = 0;
const UNDER_PARENT = 1;
const AT_POSITION = 2;

/**
 * Moves with their dots, and the resulting tree: a DotFun in the order of the moves. If the dot of a move is in the context but
 * not in the store, the move was discarded, or it was removed by a reset of the map that contains the tree.
 */
export const moves: DotStore<MoveLog> = {
  bottom: () => new MoveLog(),
  isBottom: (store) => store.size === 0,
  size: (store) => store.size,
  join(store, context, other, otherContext) {
    const fresh = [...other].filter(({ id, counter }) => !context.has(id, counter));
    // Only an event that both sides know, and that is not among the delta's moves, can remove a move. Finding it takes a scan.
    if (otherContext.size > other.size && context.shared(otherContext) > other.size - fresh.length)
      store.drop((move) => otherContext.has(move.id, move.counter) && !other.has(move));
    store.insert(fresh);
    return store;
  },
  unknownTo: (store, context) =>
    new MoveLog([...store].filter(({ id, counter }) => !context.has(id, counter))),
  equals(a, b) {
    if (a.size !== b.size) return false;
    for (const move of a) if (!b.has(move)) return false;
    return true;
  },
  dots: (store) => store,
  isIn: areIn,
  write(writer, store) {
    writer.uint(store.size);
    for (const move of store) writeMove(writer, move);
  },
  read: (reader) => new MoveLog(readSorted(reader.count(5), () => readMove(reader), compareMoves)),
};

function writeMove(writer: Writer, move: Move): void {
  writeDot(writer, move);
  writer.uint(move.time);
  writer.text(move.node);
  writer.byte(move.parent === undefined ? REMOVED : move.position === undefined ? UNDER_PARENT : AT_POSITION);
  if (move.parent !== undefined) writer.text(move.parent);
  if (move.position !== undefined) writePosition(writer, move.position, move.id);
}

function readMove(reader: Reader): Move {
  const dot = readDot(reader);
  const time = reader.uint();
  if (time > TIME_MAX) throw new CorruptBytesError("a time is out of range");
  const node = reader.text();
  if (node === treeRoot) throw new CorruptBytesError("the root cannot be moved");
  const kind = reader.byte();
  if (kind > AT_POSITION) throw new CorruptBytesError("a parent flag is invalid");
  const parent = kind === REMOVED ? undefined : reader.text();
  const position = kind === AT_POSITION ? readPosition(reader, dot.id) : undefined;
  return { id: dot.id, counter: dot.counter, time, node, parent, position };
}
