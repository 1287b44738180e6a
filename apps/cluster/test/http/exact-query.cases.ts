import test from "ava";
import { createBareServer } from "../../src/http/bare.ts";

test("the demo's server refuses a query that it cannot read exactly", async (t) => {
  const server = createBareServer().get("/", ({ query }) => query);
  t.deepEqual((await server.inject("/?a=%C3%A9")).json(), { a: "é" });
  for (const url of ["/?a=1&a=2", "/?a=%E9"]) t.is((await server.inject(url)).statusCode, 400);
});
