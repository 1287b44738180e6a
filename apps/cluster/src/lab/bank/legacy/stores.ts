// In 1.x, each branch was a store of `openReplicatedKeyValues`, on the cluster's first voters.
import { openReplicatedKeyValues, type TransactionId } from "@coterie/commit";
import type { Host, NodeId, Wait } from "@coterie/host";
import { type SimpleStateMachine, stateMachine } from "@coterie/state-machine";
import { consensusNames } from "../../../consensus.ts";
import { type OpenLog, placeOf } from "../../../node/consensus.ts";
import type { Import } from "../branch.ts";

/** A key, and its value as JSON. */
type Entry = readonly [key: string, text: string];

/** The stored state of such a store. The bank has never deleted a key. */
interface State {
  readonly data: Map<string, readonly [text: string, version: number]>;
  readonly promised: Map<TransactionId, { readonly writes: readonly Entry[] }>;
}

export interface Content {
  readonly entries: readonly Entry[];
  readonly prepared: readonly (readonly [TransactionId, readonly Entry[]])[];
}

export interface LegacyStore extends AsyncDisposable {
  read(query: null, wait: Wait): Promise<Content>;
}

/** Keeps a command well below the log's limit. */
const charactersMax = 100_000;

export async function hasStore({ disk }: Host, name: string): Promise<boolean> {
  for (const consensus of consensusNames)
    if ((await disk.list(`${placeOf(consensus, `commit-store.${name}`)}/journal`)).length > 0) return true;
  return false;
}

const contentOf = ({ data, promised }: State): Content => ({
  entries: Array.from(data, ([key, [text]]) => [key, text]),
  prepared: Array.from(promised, ([id, { writes }]) => [id, writes]),
});

/** Opens this node's member of a store, with a query for the whole content. */
export async function openStore(
  host: Host,
  name: string,
  log: OpenLog,
  voters: readonly NodeId[],
): Promise<LegacyStore> {
  let member: LegacyStore | undefined;
  await openReplicatedKeyValues(host, {
    name,
    voters,
    async log(on, options) {
      const { definition } = options.stateMachine as unknown as {
        readonly definition: SimpleStateMachine<State, unknown, boolean, null, Content>;
      };
      member = await log(on, { ...options, stateMachine: stateMachine({ ...definition, query: contentOf }) });
      return member as never;
    },
  });
  return member!;
}

/** Converts a store's entries, in which each key occurs once. */
export function* importsOf(entries: Iterable<Entry>): Iterable<Import> {
  let [balances, keys, characters]: [[string, number][], string[], number] = [[], [], 0];
  for (const [key, text] of entries) {
    const name = key.slice(key.indexOf("/") + 1);
    if (key.startsWith("balance/")) balances.push([name, Number(text)]);
    else keys.push(name);
    characters += key.length;
    if (characters < charactersMax) continue;
    yield { op: "import", balances, keys };
    [balances, keys, characters] = [[], [], 0];
  }
  if (characters > 0) yield { op: "import", balances, keys };
}
