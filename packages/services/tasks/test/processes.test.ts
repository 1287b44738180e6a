import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";

interface Done {
  readonly done: number;
  readonly attempt: number;
  readonly begunAt: number;
  readonly endedAt: number;
  readonly isTold: boolean;
}

interface Word extends Partial<Done> {
  readonly address?: string;
  readonly isWorking?: boolean;
  readonly begun?: number;
  readonly leader?: string;
  readonly obeyed?: boolean;
}

const jobs = 30;

// Windows cannot suspend a process.
test.skipIf(process.platform === "win32")(
  "with a killed controller and a suspended worker, every task is done by one process at a time [slow]",
  async (t) => {
    const directory = await mkdtemp(join(tmpdir(), "coterie-tasks-"));
    const done: Done[] = [];
    const ids = ["a", "b", "c", "d"];
    const children = new Map<string, ChildProcess>();
    const killed = new Set<string>();
    const ended = Promise.withResolvers<never>();
    ended.promise.catch(() => {});
    /** Rejects when a process ends that was to go on. */
    const until = (act: (word: Word, from: string) => boolean): Promise<void> => {
      const { promise, resolve } = Promise.withResolvers<void>();
      for (const [id, child] of children)
        child.on("message", (word: Word) => {
          if (act(word, id)) resolve();
        });
      return Promise.race([promise, ended.promise]);
    };
    for (const id of ids) {
      const child = fork(join(import.meta.dirname, "programs/worker.ts"), [id, join(directory, id)], {
        execArgv: ["--conditions=@coterie/source"],
      });
      children.set(id, child);
      child.on("exit", (code) => {
        if (!killed.has(id)) ended.reject(new Error(`${id} has ended with ${code}`));
      });
      child.on("message", (word: Word) => {
        if (word.done !== undefined) done.push(word as Done);
      });
    }
    t.teardown(async () => {
      for (const [id, child] of children) {
        killed.add(id);
        child.kill("SIGKILL");
        if (child.exitCode === null && child.signalCode === null) await once(child, "exit");
      }
      await rm(directory, { recursive: true, force: true });
    });

    const addresses: Record<string, string> = {};
    await until(({ address }, id) => {
      if (address !== undefined) addresses[id] = address;
      return Object.keys(addresses).length === ids.length;
    });
    let working = 0;
    const ready = until((word) => word.isWorking === true && ++working === ids.length);
    for (const child of children.values()) child.send(addresses);
    await ready;

    // Who leads the queues assigns the tasks; d has no vote.
    const d = children.get("d")!;
    let leader: string | undefined;
    const begun = until((word) => {
      leader = word.leader ?? leader;
      return leader !== undefined;
    });
    const all = until(() => new Set(done.map((one) => one.done)).size === jobs);
    const added = until(({ obeyed }) => obeyed === true);
    d.send({ add: jobs });
    await Promise.all([begun, added]);
    killed.add(leader!);
    children.get(leader!)!.kill("SIGKILL");
    d.kill("SIGSTOP");
    await all;
    const over = until(({ obeyed }) => obeyed === true);
    d.kill("SIGCONT");
    d.send({});
    await over;

    for (const first of done)
      for (const next of done)
        if (next.done === first.done && next.attempt > first.attempt && next.begunAt < first.endedAt)
          t.true(first.isTold, `job ${first.done} was done by two that did not know of each other`);
    t.true(done.length >= jobs);
  },
);
