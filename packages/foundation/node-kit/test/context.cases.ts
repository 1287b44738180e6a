import { AsyncLocalStorage } from "node:async_hooks";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import test from "ava";
import { drive, Events, systemClock, withoutContext } from "../src/index.ts";

test("work that serves several callers does not see the context of the caller that has started it", async (t) => {
  const [storage, seen] = [new AsyncLocalStorage(), {}];
  t.teardown(() => storage.disable());
  const note = (name) => () => Object.assign(seen, { [name]: storage.getStore() ?? "none" });
  await storage.run("caller", async () => {
    withoutContext(() => storage.enterWith("earlier work"));
    await withoutContext(() => Promise.resolve().then(note("promise")));
    const events = new Events();
    events.on("event", note("listener"));
    events.emit("event");
    const clock = systemClock();
    await new Promise((resolve) => clock.wake(0, () => resolve(note("wake")())));
    const effects = [{ type: "own" }];
    const driver = drive(
      { clock, failed: new AbortController().signal },
      {
        core: { drain: () => effects.splice(0), deadline: Number.POSITIVE_INFINITY },
        channel: { receive() {}, [Symbol.dispose]() {} },
        perform: note("effect"),
        stopped: note("stop"),
      },
    );
    await null;
    driver[Symbol.dispose]();
    note("caller")();
  });
  const names = ["promise", "listener", "wake", "effect", "stop"];
  t.deepEqual(seen, { ...Object.fromEntries(names.map((name) => [name, "none"])), caller: "caller" });
});

test("the context of the import is not kept, also under --no-async-context-frame", async (t) => {
  const code = `const storage = new (require("node:async_hooks").AsyncLocalStorage)();
    const load = () => require(${JSON.stringify(`${import.meta.dirname}/../src/context.ts`)});
    storage.run("request", load).withoutContext(() => storage.getStore())`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--no-async-context-frame", "-p", code]);
  t.is(stdout.trim(), "undefined");
});
