import { snapshotRecords, values } from "@coterie/state-machine";
import { type Session, Sessions } from "./sessions.ts";
import { Tree } from "./tree.ts";
import { noChildren, type StoredNode } from "./znode.ts";

/** The replicated state. */
export interface State {
  tree: Tree;
  sessions: Sessions;
  /** The zxid of the last transaction, including failed transactions. */
  zxid: number;
  /** The log time when expired nodes were last deleted. */
  sweptAt: number;
}

interface Head {
  readonly format: 1;
  readonly zxid: number;
  readonly sweptAt: number;
  readonly sessions: readonly (readonly [bigint, Session])[];
}

const nodesInRecord = 1_000;
const { framed, read } = snapshotRecords(values<Head | readonly StoredNode[]>(), "big-endian");

/** A snapshot of the state as of this call. */
export function writeSnapshot({ tree, sessions, zxid, sweptAt }: State): Iterable<Uint8Array> {
  const head: Head = {
    format: 1,
    zxid,
    sweptAt,
    sessions: [...sessions.all].map(([id, session]) => [id, { ...session }] as const),
  };
  const stored = [...tree.nodes]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, { children: _, ...node }]): StoredNode => [path, node]);
  return (function* () {
    yield framed(head);
    for (let i = 0; i < stored.length; i += nodesInRecord) yield framed(stored.slice(i, i + nodesInRecord));
  })();
}

export async function readSnapshot(chunks: AsyncIterable<Uint8Array>): Promise<State> {
  const state: State = { tree: new Tree(), sessions: new Sessions(), zxid: 0, sweptAt: 0 };
  for await (const record of read(chunks))
    if ("format" in record) {
      if (record.format !== 1)
        throw new Error(`This snapshot has format ${record.format}: run the release that wrote it.`);
      Object.assign(state, { zxid: record.zxid, sweptAt: record.sweptAt });
      for (const [id, session] of record.sessions) state.sessions.restore(id, session);
    } else for (const [path, node] of record) state.tree.put(path, { ...node, children: noChildren });
  return state;
}
