// These tests watch the process's warnings, so they run one after another.
import { setTimeout as sleep } from "node:timers/promises";
import { openLog } from "@coterie/node-kit";
import { defineWorkflow } from "@coterie/objects/workflows";
import { emitWarning } from "@coterie/options";
import { temporaryFolder } from "@coterie/test-support";
import { jsonCodec } from "@coterie/transport";
import test from "ava";
import { pino } from "pino";
import { openCluster } from "../../src/index.ts";

let printed = [];
process.emitWarning = (text) => void printed.push(String(text));
console.error = (text) => void printed.push(text);
test.beforeEach(() => {
  printed = [];
});

function capture() {
  const entries = [];
  const options = { base: null, timestamp: false, formatters: { level: (level) => ({ level }) } };
  const logger = pino(options, { write: (line) => entries.push(JSON.parse(line)) });
  const find = async (pattern) => {
    for (; ; await sleep(10)) {
      const entry = entries.find(({ msg }) => pattern.test(msg));
      if (entry) return entry;
    }
  };
  return { entries, logger, find };
}

/** Causes one warning, before there is a node. */
function openWithWarning(variable, options) {
  process.env[`COTERIE_${variable}`] = "foreign";
  const opening = openCluster(options);
  delete process.env[`COTERIE_${variable}`];
  return opening;
}

const fail = () => Promise.reject(new Error("no such customer"));

for (const thread of [false, true])
  test.serial(
    `pino gets each message once, with its level and fields; thread: ${thread} [slow]`,
    async (t) => {
      const directory = temporaryFolder(t);
      const { entries, logger, find } = capture();
      const lines = [];
      const log = (...args) => lines.push(args);
      const cluster = await openWithWarning(`SHOP_${Number(thread)}`, {
        id: "a",
        directory,
        thread,
        logger,
        log,
      });
      const sender = thread ? { client: cluster.host.id } : { node: "a" };
      t.like(await find(/new data folder/), { level: "info", node: "a" });
      t.like(await find(/COTERIE_SHOP_/), { level: "warn", warning: "CoterieOptionWarning" });

      const tasks = await cluster.tasks();
      const worker = await tasks.work("mail", fail);
      const id = await tasks.add("mail", {}, { attemptsMax: 1 });
      t.like(await find(/failed permanently/), { level: "warn", node: "a", queue: "mail", id });
      const objects = await cluster.objects({ order: defineWorkflow({ run: fail }) });
      await objects.get("order", "7").start();
      t.like(await find(/Run "7"/), { level: "warn", ...sender, objectType: "order", id: "7" });
      await worker.close();
      cluster.host.fail(Object.assign(new Error("the disk is gone"), { code: "EIO" }));
      t.like(await find(/the disk is gone/), { level: "error", ...sender, code: "EIO" });
      await cluster.close({ timeoutMs: 500 });

      t.is(new Set(entries.map(({ msg }) => msg)).size, entries.length);
      t.deepEqual(lines[0], [entries.find(({ level }) => level === "info").msg]);
      t.deepEqual(printed, []);
      await (await openWithWarning(`LATER_${Number(thread)}`, { inMemory: true, log() {} })).close();
      t.regex(printed.join(), /COTERIE_LATER_/, "a closed logger gets no warnings");
    },
  );

test.serial("a refused peer is a warning, and does not reach standard error [slow]", async (t) => {
  const { logger, find } = capture();
  await using first = await openCluster({ id: "a", inMemory: true, logger });
  await using other = await openCluster({ id: "b", inMemory: true, logger: capture().logger });
  first.host.transport.connect("c", other.host.transport.address);
  first.host.transport.open("test", jsonCodec()).send("c", "hello");
  t.like(await find(/refuses/), { level: "warn", node: "a" });
  t.deepEqual(printed, []);
});

test.serial("a logger that fails loses no message, and stops nothing", async (t) => {
  const warn = () => {
    throw new Error("full");
  };
  await using cluster = await openCluster({ inMemory: true, logger: { info() {}, warn, error: fail } });
  cluster.host.warn("first");
  await (await cluster.store()).put("a", "1");
  cluster.host.fail(new Error("second"));
  await sleep(0);
  t.regex(
    printed.join("\n"),
    /"full" for this message: first\n.*"no such customer" for this message: .*second/,
  );
});

test.serial("a function is refused as a logger", async (t) => {
  await t.throwsAsync(openCluster({ inMemory: true, logger: console.log }), {
    name: "OptionError",
    message: /info, warn and error/,
  });
});

test.serial("without a logger, a message can neither control the terminal nor forge a line", (t) => {
  const [original, texts] = [process.emitWarning, []];
  t.teardown(() => Object.assign(process, { emitWarning: original }));
  process.emitWarning = (text) => texts.push(text);
  openLog(undefined).write("warn", "a\x1b[2J\nb");
  emitWarning("a\x1b[2J\nb");
  t.deepEqual(texts, Array(2).fill("a\\u001b[2J\n  b"));
});
