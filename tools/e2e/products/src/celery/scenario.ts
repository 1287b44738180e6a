import { deepStrictEqual } from "node:assert";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { startCluster } from "../cluster.ts";
import { findPrograms, fromCondaForge, MissingProductError } from "../programs.ts";
import type { Scenario, Testbed } from "../testbed.ts";

type QueueType = "classic" | "quorum";

interface Results {
  readonly chords: readonly number[];
  readonly retries: readonly number[];
  readonly delays: readonly {
    readonly early: number;
    readonly afterRestart: boolean;
    readonly key: string;
  }[];
}

/** Returns the first Python on PATH whose Celery supports the queue type. */
async function findPython(testbed: Testbed, queueType: QueueType): Promise<string> {
  const script = "import celery, kombu; print(celery.__version__, kombu.__version__)";
  const least = queueType === "quorum" ? "5.5" : "5.0";
  for (const python of findPrograms("python3")) {
    const [version, kombu] = (await testbed.run(python, ["-c", script]).catch(() => "0")).split(" ");
    if (version!.localeCompare(least, "en", { numeric: true }) < 0) continue;
    testbed.versions.push(`Celery ${version}`, `kombu ${kombu}`, "@coterie/broker");
    return python;
  }
  throw new MissingProductError(`Celery ${least} or newer`, fromCondaForge("celery"));
}

function check({ chords, retries, delays }: Results, queueType: QueueType): void {
  const numbers = Array.from({ length: 10 }, (_, index) => index);
  const squares = numbers.reduce((sum, number) => sum + number * number, 0);
  deepStrictEqual(
    { chords, retries },
    { chords: numbers.map((number) => squares + number), retries: numbers },
  );
  for (const { early, afterRestart, key } of delays) {
    if (!afterRestart) throw new Error("a delayed task ran before the restart");
    // Celery rounds a delay in the broker down to whole seconds.
    if (early > 1) throw new Error(`a delayed task ran ${early.toFixed(1)} s early`);
    // The routing key of a task that has waited in the broker begins with the 28 bits of its delay.
    if (queueType === "quorum" && !/^([01]\.){28}/.test(key))
      throw new Error("Celery did not use native delayed delivery");
  }
}

export function celery(queueType: QueueType): Scenario {
  return async (testbed) => {
    const python = await findPython(testbed, queueType);
    const members = await startCluster(testbed, "broker", () => ["--management", "off"]);
    mkdirSync(testbed.path("results"));
    const env = {
      BROKERS: members.map(({ address }) => `amqp://guest:guest@${address}//`).join(";"),
      RESULTS: testbed.path("results"),
      RESTARTED: testbed.path("restarted"),
      QUEUE_TYPE: queueType,
      PYTHONPATH: import.meta.dirname,
      PYTHONDONTWRITEBYTECODE: "1",
    };
    const client = (...args: string[]) =>
      testbed.run(python, [join(import.meta.dirname, "shop.py"), ...args], { env });
    const worker = [
      "-m",
      "celery",
      "-A",
      "shop",
      "worker",
      "--concurrency=2",
      "--loglevel=INFO",
      "--hostname=worker@localhost",
    ];
    testbed.start("celery", python, worker, { env });
    const answersPing = () =>
      testbed.until("the worker answers a ping", async () => (await client("ping")).includes("pong"));
    await answersPing();

    const submitted = await client("submit");
    testbed.note("the tasks are submitted");
    await Promise.all(members.map((member) => member.kill()));
    testbed.write("restarted", "");
    await Promise.all(members.map((member) => member.start()));
    const results = JSON.parse(await client("collect", submitted)) as Results;
    check(results, queueType);
    await answersPing();
    const delayed = queueType === "quorum" ? "tasks with native delayed delivery" : "delayed tasks";
    return `${results.chords.length} chords, ${results.retries.length} retried tasks and ${results.delays.length} ${delayed} finished after kill -9 and restart of all three nodes`;
  };
}
