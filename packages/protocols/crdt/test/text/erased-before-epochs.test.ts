// Marks that a replica erases or adds before it follows an epoch.
import { readFileSync } from "node:fs";
import test from "ava";
import { createDocument, type Document, decodeDocument, schema } from "../../src/index.ts";

const article = schema.map({ body: schema.richText() });

function sync(page: Document<typeof article>, server: Document<typeof article>): void {
  page.apply(server.updateSince(page.version()));
  server.apply(page.updateSince(server.version()));
}

test("a copy that has erased marks follows the epochs of version 1, which has joined equal values", (t) => {
  // 1.2.0 has stored "abcdef g h", and then discarded its history twice. a and b have one red mark each, c to f are blue except
  // for the green d, g is a link, and h is bold.
  const stored = JSON.parse(
    readFileSync(new URL("../stored/epochs-with-joined-marks.json", import.meta.url), "utf8"),
  );
  const bytes = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, "base64"));
  for (let from = 0; from < 6; from++)
    for (let to = from + 1; to <= 6; to++) {
      const offline = decodeDocument(article, bytes(stored.before));
      offline.root.body.remove(from, to - from);
      const page = decodeDocument(article, offline.encode());
      const [server, expected] = [1, 2].map(() => decodeDocument(article, bytes(stored.after)));
      for (const update of stored.archive) page.apply(bytes(update));
      sync(page, server!);
      for (const { root } of [server!, expected!]) root.body.format(root.body.length - 3, 1, { link: null });
      expected!.root.body.remove(from, to - from);
      sync(page, server!);
      t.deepEqual([page.value(), server!.value()], [expected!.value(), expected!.value()]);
      t.deepEqual(page.encode(), server!.encode());
      t.false(Buffer.from(page.encode()).includes("secret"));
    }
});

test("the next edit erases an offline link on deleted text, although an epoch has given it the time of an earlier mark", (t) => {
  const server = createDocument(article);
  server.root.body.insert(0, "a b c d");
  const page = decodeDocument(article, server.encode());
  page.root.body.format(0, 1, { link: "shown" });
  page.root.body.format(2, 1, { link: "secret" });
  for (const at of [4, 6]) server.root.body.format(at, 1, { bold: true });
  server.root.body.remove(2, 1);
  page.apply(server.forgetForAll()!);
  sync(page, server);
  server.root.body.insert(0, "!");
  sync(page, server);
  for (const one of [page, server])
    t.deepEqual(
      ["shown", "secret"].map((value) => Buffer.from(one.encode()).includes(value)),
      [true, false],
    );
});
