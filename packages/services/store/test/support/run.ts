import type { World } from "@coterie/simulation";
import type { Store } from "../../src/index.ts";

/** Does something with a node's store, as an event of that node, and runs the world until it is done. */
export async function run<Result>(
  world: World<Store>,
  act: (store: Store) => Promise<Result>,
  id = "n1",
): Promise<Result> {
  let ending: { result: Result } | { error: unknown } | undefined;
  world.on(id, (store) => {
    act(store).then(
      (result) => (ending = { result }),
      (error: unknown) => (ending = { error }),
    );
  });
  await world.until(() => ending !== undefined, 60_000);
  if (ending === undefined) throw new Error("It has not ended.");
  if ("error" in ending) throw ending.error;
  return ending.result;
}
