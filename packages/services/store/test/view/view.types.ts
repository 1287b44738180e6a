// A view gets its types from its schema, or from its type argument.
import { z } from "zod";
import { type Store, storeView } from "../../src/index.ts";

export async function use(store: Store): Promise<void> {
  const users = storeView(store, "users/", {
    schema: z.object({ name: z.string(), visits: z.int().default(0) }),
  });
  await users.put("ada", { name: "Ada" });
  (await users.update("ada", (user) => ({ name: "Ada", visits: (user?.visits ?? 0) + 1 })))
    .visits satisfies number;
  for await (const change of users.watch()) if (change.type === "put") change.value.name satisfies string;
  // @ts-expect-error: the name is missing
  await users.put("ada", { visits: 1 });
  // @ts-expect-error: the key may not exist
  (await users.get("ada")).name satisfies string;

  const counts = storeView<number>(store, "counts/");
  await counts.update("a", (count = 0) => count + 1);
  // @ts-expect-error: the function must not be async
  await counts.update("a", async (count = 0) => count + 1);
  // @ts-expect-error: the values are numbers
  await counts.put("a", "1");
}
