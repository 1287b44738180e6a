import { createHost } from "@coterie/host";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createMembership } from "../../src/index.ts";

test("invalid seed addresses cause a warning, and the node keeps running", async (t) => {
  const directory = temporaryFolder(t);
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  const seeds = [5, "127.0.0.1:7101", "tcp://127.0.0.1:99999"];
  const told = new Set<string>();
  const { promise, resolve } = Promise.withResolvers<void>();
  host.warn = (text: string) => {
    told.add(text);
    if (told.size === seeds.length) resolve();
  };
  await using membership = createMembership(host, { seeds: seeds as string[] });
  await promise;
  for (const seed of seeds) t.true([...told].some((text) => text.includes(`"${seed}"`)));
  t.deepEqual(
    membership.alive().map(({ id }) => id),
    ["a"],
  );
});
