import { World } from "@coterie/simulation";
import test from "ava";
import {
  createCoordinator,
  keyValueSession,
  keyValues,
  OptionError,
  openKeyValues,
  openReplicatedKeyValues,
  StoppedError,
  via,
} from "../../src/index.ts";

test("a host that was not awaited gets advice", async (t) => {
  for (const open of [createCoordinator, openKeyValues, openReplicatedKeyValues])
    await t.throwsAsync(open(Promise.resolve(), { name: "x" }), {
      instanceOf: OptionError,
      message: /await createHost/,
    });
});

test("first mistakes get advice, an async session works, and close stops the coordinator", async (t) => {
  t.plan(9);
  async function start(host) {
    const opening = openKeyValues(host, { name: "x" });
    await t.throwsAsync(createCoordinator(host, { participants: [opening] }), { message: /Await/ });
    const store = await opening;
    const coordinator = await createCoordinator(host, { participants: [store] });
    const remote = { node: "b", name: "x" };
    for (const [target, advice] of [
      [remote, /needs session/],
      [via("c", remote), /needs session/],
      [opening, /Await/],
    ])
      t.regex((await coordinator.transaction((tx) => tx.on(target))).error.message, advice);

    t.throws(() => coordinator.on("committed", () => {}), { message: /no event "committed"/ });

    for (const options of [10, AbortSignal.abort()])
      await t.throwsAsync(
        coordinator.transaction(() => {}, options),
        { instanceOf: OptionError, message: /must be an object/ },
      );

    const session = async (perform) => keyValueSession(perform);
    await coordinator.transaction(async (tx) => (await tx.on({ name: "x", session })).put("k", 1));
    t.is(store.peek("k"), 1);
    await coordinator.close();
    await store.close();
    await t.throwsAsync(
      coordinator.transaction(() => {}),
      { instanceOf: StoppedError },
    );
    return {};
  }
  await new World({ seed: 1, nodes: 1, start }).run(5_000);
});

test("a namesake of a listed participant aborts the transaction, and frees its locks", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => ({ host }) });
  await world.runFor(1);
  await world.call("n1", async ({ host }) => {
    const [listed, namesake, other] = ["shop", "shop", "other"].map((name) => keyValues({ name }));
    await using coordinator = await createCoordinator(host, { participants: [listed, other] });
    const outcome = await coordinator.transaction(async (tx) => {
      await tx.on(other).put("k", 1);
      await tx
        .on(namesake)
        .put("k", 1)
        .catch(() => {});
    });
    t.is(outcome.status, "aborted");
    t.true(outcome.error instanceof OptionError);
    t.regex(outcome.error.message, /not the one in the participants/);
    t.deepEqual(
      [listed, namesake, other].map((store) => store.peek("k")),
      [undefined, undefined, undefined],
    );
    t.is((await coordinator.transaction((tx) => tx.on(other).put("k", 2))).status, "committed");
  });
});
