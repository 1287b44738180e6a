import { runInNewContext } from "node:vm";
import test from "ava";
import { build } from "esbuild";

/** A counter that the driver runs on a host without a network, a disk or Node.js. */
const program = `
  import { drive, jsonCodec, seededRandom, Waiting } from "@coterie/host";
  const { encode, decode } = jsonCodec();
  const waiting = new Waiting({ now: () => 0, wake: () => () => {} });
  const failed = new AbortController().signal;
  const clock = { now: () => 0, wall: () => 0, wake: () => () => {} };
  const host = { id: "a", epoch: 1, clock, random: seededRandom(1), failed, fail: (e) => { throw e; }, reach() {} };
  let hear;
  const channel = { name: "n", send: () => true, receive: (f) => { hear = f; }, [Symbol.dispose]() {} };
  const effects = [];
  const core = {
    deadline: Infinity,
    advance() {},
    receive: (from, n) => effects.push({ type: "heard", from, n }),
    drain: () => effects.splice(0),
  };
  drive(host, { name: "n", core, channel, persist: async () => {}, perform: (effect) => waiting.answer(1, effect) });
  waiting.wait(1, {}, 1_000, {}).then((effect) => done(decode(encode(effect).finish())));
  hear("b", 3);
`;

test("a bundle for the browser drives a core where there is no Node.js", async (t) => {
  const { outputFiles, warnings } = await build({
    stdin: { contents: program, resolveDir: import.meta.dirname },
    bundle: true,
    write: false,
    platform: "browser",
    conditions: ["@coterie/source"],
    format: "iife",
  });
  t.deepEqual(warnings, []);
  const code = outputFiles[0]!.text;
  t.notRegex(code, /require\(|node:/);
  const heard = await new Promise((done) => {
    runInNewContext(code, { done, queueMicrotask, AbortController, TextEncoder, TextDecoder });
  });
  t.like(heard, { type: "heard", from: "b", n: 3 });
});

// If a module is also imported dynamically, esbuild initializes it in the module that has `export *` for it. That module must
// be listed under `sideEffects` in its manifest, because esbuild would drop it otherwise.
test("a bundle for Node.js initializes the names that an entry only re-exports", async (t) => {
  const contents = `
    import { OptionError } from "@coterie/host";
    import { FOREIGN_ORIGIN } from "@coterie/node-kit/web-server";
    export const found = [new OptionError("no").message, FOREIGN_ORIGIN.code];
    export const load = () => import("@coterie/node-kit/web-server");`;
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: import.meta.dirname },
    bundle: true,
    write: false,
    platform: "node",
    external: ["zeromq"],
    conditions: ["@coterie/source"],
    format: "esm",
  });
  const { found } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0]!.text)}`);
  t.deepEqual(found, ["no", "FOREIGN_ORIGIN"]);
});
