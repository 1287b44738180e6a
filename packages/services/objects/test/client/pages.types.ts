// A page's calls get their types from the definitions on the server.
import { defineObject, type ObjectContext } from "../../src/index.ts";
import type { client } from "../support/gateway.ts";

export async function use(pages: ReturnType<typeof client>): Promise<number> {
  const page = pages.open("counter", "a", { load: "count", onLoad: (count) => count satisfies number });
  // @ts-expect-error: the schema wants a boolean
  await page.call("fail", { isPublic: 1 });
  // @ts-expect-error: the method is not listed
  await page.call("shout", "x");
  return await page.call("add", "2");
}

defineObject({
  initial: { users: [] as string[] },
  types: {} as { message: string },
  onConnect: ({ state }, { user }) => state.users.push(user),
  // @ts-expect-error: the messages are strings
  onDisconnect: ({ broadcastTo }, { user }) => broadcastTo({ exceptUsers: [user] }, 1),
  // A method of a program that was written before `broadcastTo`.
  methods: { count: ({ state }: ObjectContext<{ users: string[] }, unknown, string>) => state.users.length },
});
