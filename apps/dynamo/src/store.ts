import { createMembership } from "@coterie/gossip";
import { HashRing } from "@coterie/hashing";
import { type Host, processIdOf, type Wait } from "@coterie/host";
import { callGroup, createRpc } from "@coterie/transport";
import { get, put, type State, set } from "./messages.ts";
import { openReplica } from "./replica.ts";

export type Store = Awaited<ReturnType<typeof openStore>>;

export async function openStore(host: Host, seeds: string[], quorum = 2) {
  const parts = new AsyncDisposableStack();
  const rpc = parts.use(createRpc(host));
  parts.use(await openReplica(host, rpc));
  const members = parts.use(createMembership(host, { seeds, preset: "local" }));
  const ring = new HashRing();
  members.follow(ring, { includeFailed: true });
  const options = { need: quorum, retryMs: 500 };
  let additions = 0;

  async function ownersOf(key: string, wait?: Wait): Promise<string[]> {
    await members.ready({ members: seeds.length, includeFailed: true, ...wait });
    return ring.owners(key, 3);
  }

  async function write(key: string, state: State, wait?: Wait): Promise<void> {
    const owners = await ownersOf(key, wait);
    await callGroup(rpc, owners, put, { key, state }, { ...options, ...wait, remaining: "finish" });
  }

  async function read(key: string, wait?: Wait): Promise<State> {
    const { answers } = await callGroup(rpc, await ownersOf(key, wait), get, key, { ...options, ...wait });
    const state = set.bottom();
    for (const { response } of answers) set.merge(state, response);
    // Read repair.
    if (answers.some(({ response }) => !set.equals(response, state))) await write(key, state, wait);
    return state;
  }

  return {
    values: async (key: string, wait?: Wait) => set.values(await read(key, wait)).sort(),
    add(key: string, value: string, wait?: Wait) {
      const unique = `${host.id}.${host.epoch}.${processIdOf(host)}.${additions++}`;
      return write(key, set.add(set.bottom(), unique, value), wait);
    },
    async remove(key: string, value: string, wait?: Wait) {
      await write(key, set.remove(await read(key, wait), value), wait);
    },
    [Symbol.asyncDispose]: () => parts.disposeAsync(),
  };
}
