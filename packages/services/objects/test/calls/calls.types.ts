import test from "ava";
import { z } from "zod";
import { defineObject, type MessageOf, type Objects } from "../../src/index.ts";

const room = defineObject({
  initial: { members: [] as string[] },
  types: {} as { item: string; message: { joined: string } },
  methods: {
    join(object, user: string) {
      object.broadcast({ joined: user });
      // @ts-expect-error: items are strings
      object.items.add(7);
      return object.state.members.push(user);
    },
    async history(object) {
      return (await object.items.page()).map(({ value }) => value);
    },
  },
  browser: { history: true },
});

defineObject({
  initial: {},
  methods: { say: (object, text: string) => object.name + text },
  // @ts-expect-error: there is no such method
  browser: { sya: z.string() },
});
defineObject({
  initial: {},
  methods: { say: (object, text: string) => object.name + text },
  // @ts-expect-error: the text is a string
  browser: { say: z.number() },
});
defineObject({
  initial: {},
  methods: { say: (object, text: string) => object.name + text },
  // @ts-expect-error: the method needs an argument
  browser: { say: true },
});

async function use(
  objects: Objects<{ room: typeof room }>,
): Promise<[number, string[], MessageOf<typeof room>, Objects]> {
  const lobby = objects.get("room", "lobby");
  // @ts-expect-error: the user is a string
  await lobby.join(7);
  // @ts-expect-error: there is no such method
  await lobby.leave();
  // @ts-expect-error: there is no such type
  objects.get("hall", "lobby");
  return [await lobby.join("ada"), await lobby.history(), { joined: "ada" }, objects];
}

test("TypeScript infers the calls from the definition", (t) => {
  t.is(typeof use, "function");
});
