// The amount of code that a page has to load.
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import test from "ava";
import { build } from "esbuild";

/** Bundles a program. Returns its gzipped size and the source files that it includes. */
async function bundled(program: string): Promise<{ size: number; sources: string[] }> {
  const { outputFiles, metafile } = await build({
    stdin: { contents: program, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    minify: true,
    write: false,
    metafile: true,
    format: "esm",
    conditions: ["@coterie/source"],
  });
  const [output] = Object.values(metafile.outputs);
  const sources = Object.entries(output!.inputs).filter(([, { bytesInOutput }]) => bytesInOutput > 0);
  return {
    size: gzipSync(outputFiles[0]!.contents, { level: 9 }).length,
    sources: sources.map(([path]) => path),
  };
}

test("a page with a document and a text loads at most 57 KiB, and no code of other types", async (t) => {
  const { size, sources } = await bundled(`
    import { createDocument } from "@coterie/crdt";
    import { map, text } from "@coterie/crdt/parts";
    const { root } = createDocument(map({ notes: text() }), { replica: "a" });
    root.notes.insert(0, "begun");
  `);
  t.true(size <= 57 * 1_024, `${size} bytes`);
  const others = /clocks\/src|crdt\/src\/(rich|list|tree|counters|registers|sets|maps|flags)\//;
  t.deepEqual(
    sources.filter((path) => others.test(path)),
    [],
  );
  t.true(sources.some((path) => path.endsWith("crdt/src/text/text.ts")));
});

test("a page with records, flags and registers loads no code of trees or bounded counters", async (t) => {
  const { sources } = await bundled(`
    import { createDocument } from "@coterie/crdt";
    import { enableWinsFlag, lwwRegister, map, record } from "@coterie/crdt/parts";
    createDocument(record(map({ done: enableWinsFlag(), x: lwwRegister() })), { replica: "a" }).assign({});
  `);
  t.deepEqual(
    sources.filter((path) => /crdt\/src\/(tree\/|.*(bounded|plan-tree|leaves\/tree))/.test(path)),
    [],
  );
  t.true(sources.some((path) => path.endsWith("plan-lattices.ts")));
});
