import type * as Crdt from "../../src/index.ts";

/** Writes trees without choosing places. `stored/trees.json` has the results of earlier releases, in base64. */
export function writeUnorderedTrees({ createDocument, encode, movableTree, schema }: typeof Crdt): {
  tree: string;
  document: string;
} {
  const state = movableTree.bottom();
  const document = createDocument(schema.map({ tree: schema.movableTree() }), { replica: "ann" });
  const undo = document.trackUndo();
  for (const node of "cZaébd") {
    movableTree.move(state, "ann", node, node === "d" ? "a" : "", 7);
    document.root.tree.move(node, node === "d" ? "a" : "");
  }
  movableTree.remove(state, "bob", "d");
  document.root.tree.remove("b");
  undo.undo();
  return {
    tree: Buffer.from(encode(movableTree, state)).toString("base64"),
    document: Buffer.from(document.encode()).toString("base64"),
  };
}
