import { test } from "../support/roles.ts";
import { run } from "../support/two-nodes.ts";

test("a search with queuedIn finds what is in these queues now, with or without a history", (context) =>
  run(context, async ({ t, a, b }) => {
    const plain = await a.open("plain", { attemptsMax: 1 });
    const kept = await a.open("kept", { attemptsMax: 1, keepMs: 60_000 });
    await plain.putAll(["plain failed", "plain waiting"]);
    const [deleted] = await kept.putAll(["deleted", "kept failed", "done"]);
    await kept.put("kept delayed", { delayMs: 50_000, tags: ["x"] });
    for (const queue of [plain, kept, kept]) await (await queue.get()).reject();
    await (await kept.get()).acknowledge();
    await a.existing("kept.dead").delete([deleted]);
    const found = async (filter) => (await b.history.search(filter)).messages.map(({ body }) => body);
    const [work, dead] = [
      ["plain", "kept", "unknown"],
      ["plain.dead", "kept.dead"],
    ];
    t.deepEqual(await found({ queuedIn: work }), ["kept delayed", "plain waiting"]);
    t.deepEqual(await found({ queuedIn: work, state: "waiting" }), ["plain waiting"]);
    t.deepEqual(await found({ queuedIn: work, tags: ["x"] }), ["kept delayed"]);
    t.deepEqual(await found({ queuedIn: dead }), ["kept failed", "plain failed"]);
    t.deepEqual(await found({ queuedIn: dead, queue: "plain", state: "failed" }), ["plain failed"]);
    t.deepEqual(await found({ queuedIn: [] }), []);
    // With many queues, the search goes through the messages of all queues together.
    const many = Array.from({ length: 70 }, (_, i) => `q${i}`);
    for (const name of many) await (await a.open(name)).put(name);
    t.deepEqual(await found({ queuedIn: many.slice(1) }), many.slice(1).reverse());
    for (const queuedIn of ["plain", [""]])
      t.is(await found({ queuedIn }).catch(({ name }) => name), "OptionError");
  }));
