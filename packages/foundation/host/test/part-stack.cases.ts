import test from "ava";
import { PartStack } from "../src/part-stack.ts";

test("a stack closes each part once, in reverse order, and waits only for asynchronous parts", async (t) => {
  const [stack, closed, slow] = [new PartStack(), [] as string[], Promise.withResolvers<void>()];
  stack.defer(() => void closed.push("host"));
  stack.use({ [Symbol.asyncDispose]: () => slow.promise });
  for (const name of ["keeper", "gateway"]) stack.use({ [Symbol.dispose]: () => void closed.push(name) });
  const closing = stack[Symbol.asyncDispose]();
  t.deepEqual(closed, ["gateway", "keeper"]);
  slow.reject(new Error("Broken."));
  await t.throwsAsync(closing, { message: "Broken." });
  await stack[Symbol.asyncDispose]();
  t.deepEqual(closed, ["gateway", "keeper", "host"]);
});
