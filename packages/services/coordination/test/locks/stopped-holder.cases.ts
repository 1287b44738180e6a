import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { createGuard, StaleTokenError } from "../../src/index.ts";
import { freeAddresses } from "../support/ports.ts";

/** What a process says next. */
async function next(child: ChildProcess): Promise<Record<string, unknown>> {
  const [said] = await once(child, "message");
  return said;
}

async function ask(child: ChildProcess, order: string): Promise<Record<string, unknown>> {
  const answer = next(child);
  child.send(order);
  return await answer;
}

// Windows cannot suspend a process.
test.skipIf(process.platform === "win32")(
  "when a holder is suspended, another process gets the lock, and the first one cannot write [slow]",
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), "coterie-coordination-"));
    const addresses = await freeAddresses(3);
    const peers = JSON.stringify({ a: addresses[0], b: addresses[1], c: addresses[2] });
    const children = ["a", "b", "c"].map((id) =>
      fork(join(import.meta.dirname, "../programs/holder.ts"), [id, join(directory, id), peers], {
        execArgv: ["--conditions=@coterie/source"],
      }),
    );
    t.teardown(async () => {
      for (const child of children) child.kill("SIGKILL");
      await Promise.all(children.map((child) => child.exitCode ?? child.signalCode ?? once(child, "exit")));
      await rm(directory, { recursive: true, force: true });
    });
    await Promise.all(children.map(next));
    const [a, b] = children as [ChildProcess, ChildProcess];
    const resource = createGuard();

    const first = (await ask(a, "hold")) as { token: number };
    resource.admit(first.token);
    t.like(await ask(a, "write"), { wrote: first.token, isTold: false });

    a.kill("SIGSTOP");
    const second = (await ask(b, "hold")) as { token: number };
    t.true(second.token > first.token);
    resource.admit(second.token);
    t.like(await ask(b, "write"), { wrote: second.token });

    a.kill("SIGCONT");
    t.throws(() => resource.admit(first.token), { instanceOf: StaleTokenError });
    t.deepEqual(await ask(a, "write"), {
      refused: "COORDINATION_STALE_TOKEN",
      token: first.token,
      isTold: true,
    });
  },
);
