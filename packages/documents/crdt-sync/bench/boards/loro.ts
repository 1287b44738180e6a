import type { Load } from "../contenders/contender.ts";
import { type Library, notes, titleOf } from "./library.ts";

export async function loro(load: Load): Promise<Library> {
  const { LoroDoc, LoroMap, LoroText } = await load("loro-crdt");
  return (bytes) => {
    const document = new LoroDoc();
    if (bytes) document.import(bytes);
    const [body, cards, cells] = [
      document.getText("body"),
      document.getMap("cards"),
      document.getMap("cells"),
    ];
    const set = (key: string, values: object): void => {
      const card = cards.get(key);
      for (const [name, value] of Object.entries(values)) card.set(name, value);
      document.commit();
    };
    return {
      add(keys) {
        for (const [at, key] of keys.entries()) {
          const card = cards.setContainer(key, new LoroMap());
          card.setContainer("title", new LoroText()).insert(0, titleOf(key));
          card.setContainer("notes", new LoroText()).insert(0, notes);
          card.set("x", at);
          card.set("y", at);
          card.set("done", false);
        }
        document.commit();
      },
      remove(keys) {
        for (const key of keys) cards.delete(key);
        document.commit();
      },
      tick: (key) => set(key, { done: true }),
      drag: (key, x, y) => set(key, { x, y }),
      splice(index, removed, inserted) {
        if (removed > 0) body.delete(index, removed);
        if (inserted !== "") body.insert(index, inserted);
        document.commit();
      },
      text: () => body.toString(),
      cards: () => cards.toJSON(),
      fill(entries) {
        for (const [key, value] of entries) cells.set(key, value);
        document.commit();
      },
      cells: () => cells.toJSON(),
      record() {
        let from = document.version();
        return () => {
          const update = document.export({ mode: "update", from });
          from = document.version();
          return update;
        };
      },
      apply: (update) => void document.import(update),
      encode: () => document.export({ mode: "snapshot" }),
    };
  };
}
