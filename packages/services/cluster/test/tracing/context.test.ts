import { AsyncLocalStorage } from "node:async_hooks";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import type { ClusterHandle } from "../../src/index.ts";

const tenant = new AsyncLocalStorage<string>();
let onDocument = (): void => {};
const tenants = ["ann", "bob", "cleo"];

// Frameworks load modules and open the cluster within the first request.
const { cluster, modules } = await tenant.run("first request", async () => {
  const [{ openCluster }, ...modules] = await Promise.all([
    import("../../src/index.ts"),
    import("@coterie/objects"),
    import("@coterie/objects/workflows"),
    import("@coterie/raft"),
    import("@coterie/tasks"),
    import("@coterie/transport"),
  ]);
  return {
    cluster: await openCluster({
      inMemory: true,
      log: () => {},
      documents: { debounceMs: 0, onChange: () => onDocument() },
    }),
    modules,
  };
});
const [
  { defineObject },
  { defineWorkflow, runsOf },
  { createRaft },
  { createBalancer },
  { createRpc, jsonCodec },
] = modules;
const closing: AsyncDisposable[] = [];
test.after.always(async () => {
  for (const part of [...closing, cluster]) await part[Symbol.asyncDispose]();
});

/** Registers a callback that calls `see`. Returns the request with which a tenant causes a call of the callback. */
type Kind = (see: (caller?: string) => undefined) => Promise<(caller: string) => unknown>;

function onAbort(signal: AbortSignal, see: () => void): Promise<void> {
  return new Promise((resolve) => signal.addEventListener("abort", () => resolve(see())));
}

/** A node has one set of objects, so the kinds that use them are tested in turn. */
async function objectsOf<Type extends Parameters<ClusterHandle["objects"]>[0][string]>(type: Type) {
  await openObjects?.[Symbol.asyncDispose]();
  const objects = await cluster.objects({ type });
  openObjects = objects;
  return objects;
}
let openObjects: AsyncDisposable | undefined;

const inEmptyContext: Record<string, Kind> = {
  async "a job"(see) {
    const tasks = await cluster.tasks();
    await tasks.work("job", () => see());
    return () => tasks.add("job", null);
  },
  async "a scheduled job"(see) {
    const tasks = await cluster.tasks();
    await tasks.work("scheduled", () => see());
    return (caller) => tasks.every("scheduled", "* * * * * *", caller);
  },
  async onProgress(see) {
    const tasks = await cluster.tasks();
    await tasks.work("progress", async ({ progress }) => progress(1));
    return () => tasks.run("progress", null, { onProgress: () => see() });
  },
  async "a consumer"(see) {
    const queue = await (await cluster.queues()).open("consumer");
    queue.notify(() => see());
    return () => queue.put(null);
  },
  async onError(see) {
    const queue = await (await cluster.queues()).open("errors", { attemptsMax: 1 });
    queue.notify(() => Promise.reject(new Error("failed")), { onError: () => see() });
    return () => queue.put(null);
  },
  async "a listener of a message's signal"(see) {
    const queues = await cluster.queues();
    return async (caller) => {
      const queue = await queues.open(`aborted.${caller}`);
      const started = Promise.withResolvers<void>();
      const consumer = queue.notify(({ signal }) => Promise.all([onAbort(signal, see), started.resolve()]));
      await queue.put(null);
      await started.promise;
      await consumer.close({ timeoutMs: 0 });
    };
  },
  async "a listener of the queues"(see) {
    const queues = await cluster.queues();
    const queue = await queues.open("changes");
    return async () => {
      const stop = queues.onChange(() => see());
      await queue.put(null);
      stop();
    };
  },
  async "a listener of a lock's signal"(see) {
    const coordination = await cluster.coordination();
    let last: Promise<unknown> = Promise.resolve();
    const loseLock = (): Promise<void> =>
      coordination.withLock("lost", async ({ signal }) => {
        const aborted = onAbort(signal, see);
        const { sessions } = await coordination.sessions();
        await coordination.endSession(sessions.at(-1)!.id);
        await aborted;
      });
    return () => (last = last.then(loseLock).catch(() => {}));
  },
  async "a method of an object"(see) {
    const objects = await objectsOf(defineObject({ initial: 0, methods: { look: () => see() } }));
    return () => objects.get("type", "method").look();
  },
  async "background work of an object"(see) {
    const objects = await objectsOf(
      defineObject({ initial: 0, methods: { start: (object) => object.background(async () => see()) } }),
    );
    return () => objects.get("type", "background").start();
  },
  async "an alarm"(see) {
    const objects = await objectsOf(
      defineObject({
        initial: 0,
        methods: { set: (object) => object.setAlarm({ afterMs: 1 }) },
        onAlarm: () => see(),
      }),
    );
    return (caller) => objects.get("type", `alarm ${caller}`).set();
  },
  async "a workflow and its steps"(see) {
    const objects = await objectsOf(
      defineWorkflow({
        async run(run, _: null) {
          see();
          await run.step("look", () => see());
        },
      }),
    );
    return async (caller) => {
      await objects.get("type", `run ${caller}`).start(null);
      await runsOf(objects).result("type", `run ${caller}`);
    };
  },
  async "onChange of documents"(see) {
    const documents = await cluster.documents();
    onDocument = () => see();
    return (caller) => documents.use(caller, (text) => void ("insert" in text && text.insert(0, "x")));
  },
  async "an RPC handler"(see) {
    const rpc = createRpc(cluster.host, { channel: "context" });
    const method = { name: "look", request: jsonCodec<null>(), response: jsonCodec<null>() };
    rpc.serve(method, () => see() ?? null);
    return () => rpc.call(cluster.host.id, method, null);
  },
  async "a state machine"(see) {
    // Commands are applied in batches, so this callback keeps its `enterWith` to itself.
    const apply = (): null => AsyncLocalStorage.snapshot()(see) ?? null;
    const machine = stateMachine<object, null, null>({ initial: () => ({}), apply });
    const log = await createRaft(cluster.host, {
      group: "own",
      voters: [cluster.host.id],
      stateMachine: machine,
    });
    closing.push(log);
    return () => log.propose(null);
  },
  async "a timer of the host"(see) {
    const { clock } = cluster.host;
    return () => clock.wake(clock.now(), () => see());
  },
};

const inOwnContext: Record<string, Kind> = {
  async "the work of withLock"(see) {
    const coordination = await cluster.coordination();
    return (caller) => coordination.withLock("shared", () => see(caller));
  },
  async "the work of lead"(see) {
    const coordination = await cluster.coordination();
    return (caller) => coordination.lead("leader", () => see(caller));
  },
  async "a call of a balancer"(see) {
    const balancer = createBalancer(cluster.host);
    balancer.join("only", { concurrency: 1 });
    return (caller) => balancer.run(() => see(caller));
  },
  async "the body of a loop over a watch"(see) {
    const store = await cluster.store();
    return async (caller) => {
      await using changes = store.watch({ prefix: "watched/" });
      await store.put(`watched/${caller}`, "");
      for await (const _ of changes) return see(caller);
    };
  },
};

for (const [where, kinds] of Object.entries({ "the empty": inEmptyContext, "its caller's": inOwnContext }))
  for (const [name, kind] of Object.entries(kinds))
    test.serial(`${name} runs in ${where} context`, async (t) => {
      const calls: { readonly caller: string | undefined; readonly context: string | undefined }[] = [];
      const called = Promise.withResolvers<void>();
      const request = await tenant.run("earlier request", kind, (caller) => {
        if (calls.push({ caller, context: tenant.getStore() }) === tenants.length) called.resolve();
        // Some frameworks set their context in this way. It must not reach the next callback.
        if (caller === undefined) tenant.enterWith("earlier callback");
      });
      await Promise.all(tenants.map((caller) => tenant.run(caller, request, caller)));
      await called.promise;
      t.deepEqual(
        calls.map(({ context }) => context),
        calls.map(({ caller }) => caller),
      );
    });
