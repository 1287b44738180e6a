import { deepStrictEqual } from "node:assert/strict";
import { checkStateMachine } from "@coterie/log-engine/testing";
import test from "ava";
import { clusterRecord } from "../../src/core/record.ts";

test("the cluster's record keeps the first voters of each service, and the latest word on each node", async (t) => {
  const logs = new WeakMap();
  await t.notThrowsAsync(
    checkStateMachine({
      commands: 20,
      situations: ["a service is founded twice", "two services have a release", "a node no longer leaves"],
      create: (emit) => clusterRecord(() => emit("changed")),
      draw: (_random, _machine, { index }, { oneOf, pick, between, isLikely }) =>
        oneOf({
          found: () => ({
            type: "found",
            service: pick(["store", "queue", "objects"]),
            voters: [`${index}`],
            ...(isLikely(0.5) && { release: `0.${between(2, 3)}.0` }),
          }),
          leave: () => ({ type: "leave", node: pick(["a", "b"]), epoch: between(-1, 2) }),
        }),
      inspect(machine, command, _result, { reach }, { emitted }) {
        const log = [...(logs.get(machine) ?? []), command];
        logs.set(machine, log);
        const [founded, left] = ["found", "leave"].map((type) => log.filter((one) => one.type === type));
        const latest = (all, key, value) => Object.fromEntries(all.map((one) => [one[key], one[value]]));
        const { services, releases = {}, leaving } = machine.query(null);
        deepStrictEqual(services, latest(founded.toReversed(), "service", "voters"));
        deepStrictEqual(
          releases,
          latest(
            founded.filter(({ release }) => release),
            "service",
            "release",
          ),
        );
        deepStrictEqual(
          leaving,
          Object.fromEntries(Object.entries(latest(left, "node", "epoch")).filter(([, epoch]) => epoch >= 0)),
        );
        deepStrictEqual(emitted, ["changed"]);
        reach("a service is founded twice", founded.length > Object.keys(services).length);
        reach("two services have a release", Object.keys(releases).length > 1);
        reach(
          "a node no longer leaves",
          command.epoch < 0 && left.some(({ node, epoch }) => node === command.node && epoch >= 0),
        );
      },
    }),
  );
});
