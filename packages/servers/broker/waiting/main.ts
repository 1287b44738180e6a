// Publishes many messages, restarts the broker, and consumes them in order. Prints each second how much memory (on Linux) and disk
// space the broker uses.
//
// usage: npm run nx -- waiting @coterie/broker [--messages 10000000] [--bytes 100] [--taken 10000000] [--stored]
//        --stored: write the messages to the disk before the broker starts, in a tenth of the time that clients need
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { type ChannelModel, connect } from "amqplib";
import { fill } from "./fill.ts";
import { filesIn, temporaryFolder } from "./folder.ts";

const queue = "waiting";
const window = 1_000;

const options = {
  messages: { type: "string", default: "10000000" },
  bytes: { type: "string", default: "100" },
  taken: { type: "string" },
  stored: { type: "boolean", default: false },
} as const;
const { values } = parseArgs({ options });
const count = Number(values.messages);
const wanted = Math.min(count, Number(values.taken ?? count));
await using folder = await temporaryFolder();

let child: ChildProcess;

/** Starts the broker and connects a client. */
async function start(): Promise<ChannelModel> {
  const program = join(import.meta.dirname, "../src/run/main.ts");
  const args = ["--conditions=@coterie/source", program, "--port", "0", "--data", folder.path];
  child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const [line] = (await once(child.stdout!, "data")) as [Buffer];
  return connect(`amqp://${/127\.0\.0\.1:\d+/.exec(line.toString())![0]}`);
}

async function memory(): Promise<number> {
  const status = await readFile(`/proc/${child.pid}/status`, "utf8").catch(() => "");
  return Number(/VmRSS:\s+(\d+)/.exec(status)?.[1] ?? Number.NaN) / 1_024;
}

/** Runs `work` and prints progress, memory and disk usage each second. */
async function watched<Result>(
  what: string,
  done: () => number,
  work: () => Promise<Result>,
): Promise<Result> {
  const began = performance.now();
  const say = async (): Promise<void> => {
    const seconds = ((performance.now() - began) / 1_000).toFixed(1);
    const disk = (await filesIn(folder.path)) / 2 ** 20;
    console.log(
      [
        what,
        `${seconds} s`,
        done(),
        `${(await memory()).toFixed(0)} MiB`,
        `${disk.toFixed(0)} MiB on disk`,
      ].join("\t"),
    );
  };
  const timer = setInterval(() => void say(), 1_000);
  const result = await work();
  clearInterval(timer);
  await say();
  return result;
}

let put = 0;

async function putByClient(): Promise<void> {
  const first = await start();
  await watched(
    "put",
    () => put,
    async () => {
      const channel = await first.createConfirmChannel();
      await channel.assertQueue(queue);
      while (put < count) {
        for (const end = Math.min(count, put + window); put < end; put++) {
          const body = Buffer.alloc(Number(values.bytes));
          body.writeUInt32BE(put);
          channel.sendToQueue(queue, body, { persistent: true });
        }
        await channel.waitForConfirms();
      }
    },
  );
  await first.close();
  child!.kill();
  await once(child!, "exit");
}

if (values.stored) await fill(folder.path, queue, count, Number(values.bytes));
else await putByClient();

const second = await watched("restart", () => count, start);
let taken = 0;
await watched(
  "drain",
  () => taken,
  async () => {
    const channel = await second.createChannel();
    await channel.prefetch(window);
    const all = Promise.withResolvers<void>();
    await channel.consume(queue, (message) => {
      if (message?.content.readUInt32BE() !== taken) return all.reject(new Error(`${taken} has not come`));
      if (++taken % (window / 2) === 0 || taken === wanted) channel.ack(message, true);
      if (taken === wanted) all.resolve();
    });
    await all.promise;
    await channel.close();
  },
);
await second.close();
child!.kill();
await once(child!, "exit");
