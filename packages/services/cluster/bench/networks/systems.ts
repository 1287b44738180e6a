import type { ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { EtcdGroup, type LinkProxy, withoutCircuitBreaker } from "@coterie/bench";
import { newSecret, Processes, reply } from "../deployed/processes.ts";

type Put = (key: string, bytes: number, timeoutMs: number) => Promise<unknown>;

/** Three nodes behind a proxy. The callers reach the first leader directly. */
export interface System {
  readonly firstLeader: string;
  readonly put: Put;
  /** Connects a client directly to a follower. */
  clientOfFollower(): Promise<Put>;
  /** Whether another node knows another leader. */
  hasNewLeader(): Promise<boolean>;
  /** The sum of the terms of all groups. */
  terms(): Promise<number>;
  /** Takes a lock. The returned function tells whether it is still held. */
  lock(): Promise<() => Promise<boolean>>;
}

export type Start = (proxy: LinkProxy, stack: AsyncDisposableStack) => Promise<System>;

const ids = ["a", "b", "c"];

export async function startCoterie(proxy: LinkProxy, stack: AsyncDisposableStack): Promise<System> {
  const processes = stack.use(new Processes());
  const variables = await processes.variablesOf(ids);
  const [program, token] = [new URL("./node.ts", import.meta.url), newSecret()];
  const fronts: string[] = [];
  for (const [i, id] of ids.entries())
    fronts.push(
      `tcp://127.0.0.1:${await proxy.front(id, Number(new URL(variables[i]!.COTERIE_LISTEN!).port))}`,
    );
  const children = variables.map((own, i) =>
    processes.start(program, [], {
      ...own,
      COTERIE_TOKENS: token,
      COTERIE_ADVERTISE: fronts[i],
      COTERIE_SEEDS: fronts.join(),
    }),
  );
  for (const [i, id] of ids.entries()) await proxy.identify(id, children[i]!.pid!);
  await Promise.all(children.map((child) => reply(child)));
  const [a, b] = [callerOf(children[0]!), callerOf(children[1]!)];
  await a("lead", "a");
  return {
    firstLeader: "a",
    put: (...args) => a("put", ...args),
    async clientOfFollower() {
      const url = `http://127.0.0.1:${await b("serveClients")}`;
      const child = processes.start(program, [], { COTERIE_URL: url, COTERIE_TOKEN: token });
      await reply(child);
      const client = callerOf(child);
      return (...args) => client("put", ...args);
    },
    hasNewLeader: async () => ((await b("leader")) ?? "a") !== "a",
    terms: async () => Math.max(await a<number>("terms"), await b<number>("terms")),
    lock: () => a("lock").then(() => () => a<boolean>("hasLock")),
  };
}

function callerOf(child: ChildProcess): <Value>(name: string, ...args: unknown[]) => Promise<Value> {
  const open = new Map<number, { resolve(value: never): void; reject(error: Error): void }>();
  let lastId = 0;
  child.on("message", ({ id, value, error }: { id: number; value: never; error?: string }) => {
    if (error === undefined) open.get(id)?.resolve(value);
    else open.get(id)?.reject(new Error(error));
    open.delete(id);
  });
  child.on("exit", () => {
    for (const { reject } of open.values()) reject(new Error("a node has exited"));
  });
  return (name, ...args) =>
    new Promise((resolve, reject) => {
      open.set(++lastId, { resolve, reject });
      child.send([lastId, name, ...args], (error) => error && reject(error));
    });
}

export function etcdStarter(etcd3: Parameters<typeof EtcdGroup.start>[0]): Start {
  const noise = randomBytes(1_000_000);
  return async (proxy, stack) => {
    const group = stack.use(await EtcdGroup.start(withoutCircuitBreaker(etcd3), undefined, proxy));
    const status = (n: number) => group.client(n).maintenance.status();
    const all = await Promise.all(ids.map((_, n) => status(n)));
    const first = all.findIndex(({ header, leader }) => header.member_id === leader);
    const client = group.client(first);
    const putThrough =
      (through: typeof client): Put =>
      (key, bytes, timeoutMs) =>
        through
          .put(key)
          .value(noise.subarray(0, bytes))
          .options({ deadline: Date.now() + timeoutMs })
          .exec();
    return {
      firstLeader: ids[first]!,
      put: putThrough(client),
      clientOfFollower: async () => putThrough(group.client(first + 1)),
      hasNewLeader: async () => !["0", all[first].leader].includes((await status(first + 1)).leader),
      terms: async () => Number((await status(first + 1)).raftTerm),
      async lock() {
        let isHeld = true;
        const lease = stack.adopt(client.lease(10), (one) => one.release());
        lease.on("lost", () => {
          isHeld = false;
        });
        await lease.put("lock").value("");
        return async () => isHeld;
      },
    };
  };
}
