import { once } from "node:events";
import { memoryDisk } from "@coterie/storage";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { newPrivateName } from "../src/api.ts";
import { openStored } from "../src/server/stored.ts";
import { server } from "./server.ts";

test("the server checks passwords, sessions and owners, also after a crash", async (t) => {
  t.timeout(300_000);
  const folder = temporaryFolder(t);
  const { port, child } = await server(t, folder, 0);
  const post = (action: string, body: object, cookie = "") =>
    fetch(`http://127.0.0.1:${port}/api/${action}`, {
      method: "POST",
      headers: { "content-type": "application/json", connection: "close", cookie },
      body: JSON.stringify(body),
    });
  const signUp = async (user: string) => {
    const response = await post("sign-up", { user, password: "a long password" });
    const [cookie] = response.headers.get("set-cookie")!.split(";");
    const { key } = await response.json();
    return (action: string, body = {}, sent = cookie) => post(action, { key, ...body }, sent);
  };
  const statusOf = async (response: Promise<Response>) => (await response).status;
  const [ann, bob] = [await signUp("ann"), await signUp("bob")];
  const list = newPrivateName("ann");
  await ann("share", { list, user: "Bob ", role: "writer" });
  child.kill("SIGKILL");
  await once(child, "exit");
  await server(t, folder, port);

  t.deepEqual(await (await bob("lists")).json(), [{ name: list, title: "", role: "writer" }]);
  for (const action of ["members", "share", "withdraw", "delete"])
    t.is(await statusOf(bob(action, { list, user: "ann", role: "reader" })), 403, action);
  t.is(await statusOf(ann("delete", { list: "to do" })), 403);
  t.is(await statusOf(ann("share", { list, user: "eve", role: "reader" })), 404);
  t.is(await statusOf(ann("share", { list, user: "bob", role: "owner" })), 400);

  t.is(await statusOf(post("sign-in", { user: "ann", password: "another password" })), 401);
  t.is(await statusOf(post("sign-up", { user: "ANN", password: "another password" })), 409);
  t.is(await statusOf(post("sign-up", { user: "a/b", password: "another password" })), 400);
  t.is(await statusOf(post("sign-up", { user: "eve", password: "1234567" })), 400);
  t.is(await statusOf(post("sign-up", { user: "eve", password: "x".repeat(5_000) })), 413);

  const fromOtherSite = { method: "POST", headers: { origin: "http://shop.example" } };
  t.is(await statusOf(fetch(`http://127.0.0.1:${port}/api/lists`, fromOtherSite)), 403);
  t.is(await statusOf(fetch(`http://127.0.0.1:${port}//`)), 404, "a path that is no valid URL");

  t.is(await statusOf(ann("lists", {}, "")), 401, "the key without the cookie");
  t.is(await statusOf(ann("lists", { key: "" })), 401, "the cookie without the key");
  t.is(await statusOf(ann("sign-out")), 200);
  t.is(await statusOf(ann("lists")), 401);
});

test("a stored map takes changes again after a failed write", async (t) => {
  const disk = memoryDisk();
  const { rename } = disk;
  const stored = await openStored(disk, "notes/map");
  disk.rename = () => Promise.reject(new Error("The disk is full."));
  await t.throwsAsync(stored.change((entries) => entries.set("a", 1)));
  disk.rename = rename;
  await stored.change((entries) => entries.set("b", 2));
  t.deepEqual([...(await openStored(disk, "notes/map")).entries], [["b", 2]]);
});
