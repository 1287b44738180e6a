import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import test from "ava";
import { handlerSignal } from "../src/handlers/handler-signal.ts";

function abortedByForgottenSource() {
  const source = new AbortController();
  const signal = handlerSignal(new AbortController().signal, source.signal);
  source.abort("lost");
  return { signal, source: new WeakRef(source) };
}

test("a handler's signal shows the abort of a controller that was collected", async (t) => {
  const { signal, source } = abortedByForgottenSource();
  await setImmediate();
  setFlagsFromString("--expose-gc");
  runInNewContext("gc()");
  t.is(source.deref(), undefined);
  t.true(signal.aborted);
  t.is(signal.reason, "lost");
});
