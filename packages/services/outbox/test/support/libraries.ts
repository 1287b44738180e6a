// What the adapter of every library does.
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@coterie/test-support";
import { begin, services } from "./contract.ts";

/**
 * `library` has `open(options)` for the outbox, `transaction(work)`, `adapt(transaction)` and `root`, its database object. If
 * `isSync` is set, `work` must not return a promise.
 */
export async function checkLibrary(t, library): Promise<void> {
  const { name, outbox, queue, relay, errors } = await begin(t, library);
  const { adapt, root, transaction, isSync } = library;
  const running = relay();
  const body = { at: new Date(5), bytes: Uint8Array.of(0, 92, 255), text: "'; -- ? $1 \0" };
  const inTransaction = async (writes, fails = false) =>
    transaction((given) => {
      const adapter = adapt(given);
      const end = () => {
        if (fails) throw new Error("rolled back");
      };
      if (isSync) {
        for (const write of writes) t.is(write(adapter), undefined);
        return end();
      }
      return (async () => {
        for (const write of writes) t.is(await write(adapter), undefined);
        // The relay polls meanwhile, and must not see the rows.
        await sleep(30);
        t.is(running.metrics().delivered, 0);
        end();
      })();
    });

  await t.throwsAsync(inTransaction([(adapter) => outbox.put(adapter, name, "lost")], true), {
    message: "rolled back",
  });
  t.throws(() => adapt(root), { name: "OptionError", message: /needs the transaction, not the database/ });
  await t.throwsAsync(async () => transaction((given) => outbox.put(given, name, "lost")), {
    name: "OptionError",
    message: /Wrap the transaction of a library/,
  });

  const done = [];
  await using _ = await services.tasks.work(`${name} task`, ({ input }) => void done.push(input));
  await inTransaction([
    (adapter) => outbox.put(adapter, name, body, { key: "it's ? $1", priority: 2 ** 40, ttlMs: 600_000.5 }),
    (adapter) => outbox.put(adapter, name, "later", { at: new Date(Date.now() + 600_000) }),
    (adapter) => outbox.put(adapter, name, "much later", { delayMs: 900_000.5 }),
    (adapter) => outbox.add(adapter, `${name} task`, body),
  ]);
  await until(() => done.length > 0 && running.metrics().delivered === 4);
  const first = await queue.get();
  t.like(first, { body, key: "it's ? $1", priority: 2 ** 40 });
  await first.acknowledge();
  t.like(await queue.counts(), { delayed: 2 });
  // The relay deletes the rows after it has counted them as delivered.
  await until(async () => (await outbox.counts()).waiting === 0);
  t.deepEqual([done, errors], [[body], []]);
  await running.close();
}
