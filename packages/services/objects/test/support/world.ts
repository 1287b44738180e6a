import { type Host, withHost } from "@coterie/host";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { World } from "@coterie/simulation";
import { createStore } from "@coterie/store";
import { createObjects, type Definitions, type Objects, type ObjectsOptions } from "../../src/index.ts";

export const sleep = ({ clock }: Host, ms: number) =>
  new Promise<void>((resolve) => clock.wake(clock.now() + ms, resolve));

interface Node {
  objects: Objects | undefined;
  open(): Promise<void>;
}

interface Setup {
  readonly options?: ObjectsOptions;
  readonly nodes?: number;
  /** The nodes that open their objects only when the test says so. */
  readonly later?: readonly string[];
  /** The logs of other services, which need the world. */
  readonly logs?: readonly OutsideLog[];
}

/** Nodes in virtual time. The store's log is outside the world, so it outlasts them. A node has the types that `define` returns. */
export async function cluster(
  define: (host: Host, own: Host) => Definitions | Promise<Definitions>,
  { options, nodes = 3, later = [], logs = [] }: Setup = {},
) {
  const warnings: string[] = [];
  const log = new OutsideLog();
  const world = new World<Node>({
    seed: 1,
    nodes,
    async start(own) {
      const host = withHost(own, { warn: (text) => void warnings.push(text) });
      const store = await createStore(host, { log: log.on(own), voters: ["n1"] });
      const node: Node = {
        objects: undefined,
        async open() {
          node.objects = await createObjects(host, store, await define(host, own), options);
        },
      };
      if (!later.includes(host.id)) await node.open();
      return node;
    },
  });
  for (const each of [log, ...logs]) each.world = world;
  /** Begins something on a node. Returns a function that runs the world until that has ended. */
  const begin = <Result>(id: string, act: (objects: Objects, node: Node) => Promise<Result>) => {
    let ending: { value: Result } | { error: unknown } | undefined;
    world.on(id, (node) => {
      act(node.objects!, node).then(
        (value) => (ending = { value }),
        (error) => (ending = { error }),
      );
    });
    return async (): Promise<Result> => {
      await world.until(() => ending !== undefined, 3_600_000);
      if (world.failures.length > 0) throw world.failures[0]!.error;
      if (ending === undefined) throw new Error("The call has not ended.");
      if ("error" in ending) throw ending.error;
      return ending.value;
    };
  };
  const ask: <Result>(id: string, act: (objects: Objects, node: Node) => Promise<Result>) => Promise<Result> =
    (id, act) => begin(id, act)();
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 30_000);
  await world.runFor(100);
  return {
    world,
    warnings,
    begin,
    ask,
    // biome-ignore lint/suspicious/noExplicitAny: the tests call methods by their names.
    call: (id: string, type: string, name: string, method: string, ...args: unknown[]): Promise<any> =>
      ask(id, (objects) => objects.call(type, name, method, args)),
    open: (id: string) => ask(id, (_, node) => node.open()),
    close: (id: string) => ask(id, async (objects) => objects[Symbol.asyncDispose]()),
    /** The sum of a metric over the running nodes. */
    metric: (name: string) =>
      world.ids.reduce((sum, id) => sum + (world.node(id)?.objects?.metrics()[`objects_${name}`] ?? 0), 0),
    /** Ends the process of a node, as the code that calls this would, and starts it again a second later. */
    crash(id: string, onCrash: () => void): Promise<never> {
      const life = world.incarnationOf(id);
      world.at(world.now, () => {
        if (!world.isUp(id) || world.incarnationOf(id) !== life) return;
        world.crash(id);
        onCrash();
        world.at(world.now + 1_000, () => world.start(id));
      });
      return new Promise(() => {});
    },
  };
}
