import { runInThisContext } from "node:vm";
import type { Host } from "@coterie/host";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { faultAtEveryStep, interruptCall, jsonCodec, type Suite, simulate, World } from "../../src/index.ts";

const run = (perform: (host: Host) => unknown, changes: Partial<Suite<Host>> = {}) =>
  simulate<Host, unknown>({
    name: "warnings",
    nodes: 2,
    node: (host) => host,
    workload: { draw: () => "ping", perform, judge: () => undefined, hadNoEffect: () => true },
    faults: "nothing",
    calls: 6,
    durationMs: 100,
    callTimeoutMs: 5,
    ...changes,
  });

const sleep = ({ clock }: Host, ms: number) =>
  new Promise<void>((done) => clock.wake(clock.now() + ms, done));

/** Only the first call meets the error, so that the run makes progress. */
function once(act: (host: Host) => unknown): (host: Host) => unknown {
  const done = new WeakSet<Host>();
  return (host) => (done.has(host) ? null : done.add(host) && act(host));
}

const wrapped = (wrap: (error: Error) => unknown) => () => {
  try {
    Math.random();
  } catch (error) {
    throw wrap(error as Error);
  }
};

test("an AmbientUseError that ends a call fails the run, however it arrives", async (t) => {
  const ways: Record<string, (host: Host) => unknown> = {
    plain: () => Date.now(),
    cause: wrapped((cause) => new Error("failed", { cause: new AggregateError([cause]) })),
    text: wrapped((error) => `failed: ${error.message}`),
    late: (host) => sleep(host, 10).then(() => new Date()),
  };
  for (const [way, act] of Object.entries(ways)) {
    const { violation, story } = await run(once(act));
    t.is(violation?.kind, "ambient use", way);
    t.regex(story, /threw AmbientUseError at .*warnings\.cases\.ts:\d+/, way);
  }
  t.true((await run(once(() => Promise.reject(new Error("another error"))))).ok);
});

test("an AmbientUseError in a remote handler fails the run", async (t) => {
  const method = { name: "time", request: jsonCodec(), response: jsonCodec() };
  const rpcs = new Map<Host, ReturnType<typeof createRpc>>();
  const node = (host: Host): Host => {
    rpcs.set(host, createRpc(host));
    rpcs.get(host)!.serve(method, () => performance.now());
    return host;
  };
  const call = once((host) => rpcs.get(host)!.call(host.id === "n1" ? "n2" : "n1", method, 0));
  t.is((await run(call, { node })).violation?.kind, "ambient use");
});

test.serial(
  "a caught AmbientUseError is printed once, with the program's line, and is in each report",
  async (t) => {
    const printed: string[] = [];
    // A logger that listens for warnings reads the real clock.
    const listener = ({ message }: Error) => void printed.push(`${Date.now()} ${message}`);
    process.on("warning", listener);
    t.teardown(() => process.off("warning", listener));
    const log = runInThisContext("(function log(depth) { return depth ? log(depth - 1) : Date.now(); })", {
      filename: "/app/node_modules/logger/index.js",
    });
    const work = runInThisContext("(log) => {\ntry { log(30); } catch {} }", { filename: "/app/work.js" });
    for (const _ of [1, 2]) {
      const { ok, warnings, history } = await run(() => work(log));
      t.true(ok);
      t.like(warnings, { length: 1, 0: { times: history.length } });
      t.regex(
        warnings[0]!.text,
        /^Date\.now .* at \/app\/work\.js:2:7 \(in \/app\/node_modules\/logger\/index\.js:1:/,
      );
    }
    t.is(printed.filter((text) => text.includes("/app/work.js:2")).length, 1);
  },
);

test("faultAtEveryStep and interruptCall do not take an AmbientUseError for an ordinary failure", async (t) => {
  const world = () => new World<Host>({ seed: 1, nodes: 1, start: (host) => host });
  const message = /setTimeout was used/;
  const backOff = () => void setTimeout(() => {}, 1);
  await t.throwsAsync(
    faultAtEveryStep({
      prepare: async () => ({ world: world(), at: "n1" }),
      call: (host: Host) => host.disk.syncFolder("").catch(backOff),
      check: () => {},
      faults: ["error"],
    }),
    { message },
  );
  await t.throwsAsync(
    interruptCall(world(), {
      at: "n1",
      interruptions: ["abort"],
      async call(host, { signal }) {
        const aborted = Promise.withResolvers<unknown>();
        signal!.addEventListener("abort", aborted.resolve);
        await Promise.race([sleep(host, 10), aborted.promise.then(backOff)]);
        signal!.removeEventListener("abort", aborted.resolve);
      },
    }),
    { message },
  );
});

test("a report lists the hosts' distinct warnings, and they do not change the run", async (t) => {
  const node = (host: Host): Host => {
    for (const text of ["careful", "careful", `slow for ${host.id === "n1" ? 5 : 70} ms`]) host.warn(text);
    host.health?.damaged("damaged");
    return host;
  };
  const { ok, warnings, story, digest } = await run(() => null, { node });
  t.true(ok);
  t.deepEqual(warnings.map(({ text, nodes, times }) => `${text} ${nodes.toSorted()} ${times}`).sort(), [
    "careful n1,n2 4",
    "slow for 5 ms n1 1",
    "slow for 70 ms n2 1",
  ]);
  t.regex(story, /^warning at n\d, n\d, 4 times: careful\nwarning at n\d, 1 time, and 1 like it: slow for/m);
  t.is(digest, (await run(() => null)).digest);

  const world = new World({ seed: 1, nodes: 1, start: node, machines: { health: true } });
  await world.run(1);
  const crashed = world.host("n1")!;
  world.crash("n1");
  crashed.warn?.("too late");
  t.is(world.warnings.at(-1)?.text, "damaged");
});
