import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";

test("the web process takes orders without a worker, and a later worker completes them", async (t) => {
  const folder = temporaryFolder(t);
  const others = Object.entries(process.env).filter(([name]) => !name.startsWith("COTERIE_"));
  const env = { ...Object.fromEntries(others), COTERIE_DATA: folder, PORT: "0", METRICS_TOKEN: "scraper" };

  function start(file: string) {
    const args = ["--conditions=@coterie/source", join(import.meta.dirname, "../src", file)];
    const child = spawn(process.execPath, args, { env });
    const exit = once(child, "exit");
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
    const stop = async (signal: NodeJS.Signals): Promise<unknown> => {
      child.kill(signal);
      return (await exit)[0];
    };
    t.teardown(async () => void (await stop("SIGKILL")));
    async function prints(pattern: RegExp): Promise<string> {
      for (let tries = 0; !pattern.test(output); tries++) {
        if (tries > 1_200 || child.exitCode !== null)
          throw new Error(`${file} has not printed ${pattern}:\n${output}`);
        await sleep(100);
      }
      return pattern.exec(output)![0];
    }
    return { prints, stop };
  }

  const web = start("web.ts");
  const address = await web.prints(/http:\/\/127\.0\.0\.1:\d+(?=\n)/);
  const order = async (id: string, product: string): Promise<number> => {
    const body = JSON.stringify({ customer: "ada@example.com", product });
    const headers = { "content-type": "application/json" };
    return (await fetch(`${address}/orders/${id}`, { method: "PUT", headers, body })).status;
  };
  t.is((await fetch(`${address}/readyz`)).status, 200);
  t.is(await order("o1", "tea"), 201);

  const first = start("worker.ts");
  await first.prints(/Order o1 is on its way/);
  await first.stop("SIGKILL");
  t.is(await order("o2", "unicorn"), 201);
  const second = start("worker.ts");
  await second.prints(/Refunding payment-[\s\S]*We cannot deliver order o2/);

  const headers = { authorization: "Bearer scraper" };
  t.regex(await (await fetch(`${address}/metrics`, { headers })).text(), /coterie_cluster_ready 1/);
  t.deepEqual([await second.stop("SIGTERM"), await web.stop("SIGTERM")], [0, 0]);
});
