// biome-ignore-all lint/correctness/noComponentHookFactories: each test defines its components once.
import "./dom.ts";
import { until } from "@coterie/test-support";
import test from "ava";
import { createElement as h } from "react";
import { hydrateRoot } from "react-dom/client";
import { renderToString } from "react-dom/server";
import {
  type SharedDocument,
  useDocument,
  useOthers,
  usePresence,
  useRoom,
  useStatus,
  useText,
  useUndo,
  useValue,
} from "../src/index.ts";
import { app, board, page, serve } from "./pages.ts";

type Board = SharedDocument<typeof board>;

/** Shows a document's title and status, and adds the document of each render to `seen`. */
function Title({ name = "a", seen = [] }: { name?: string; seen?: Board[] }) {
  const shared = useDocument(name, board);
  seen.push(shared);
  const state = useStatus(shared, ({ isConnected, isLoaded, error }) =>
    error ? "refused" : isConnected && isLoaded ? "online" : "offline",
  );
  return `[${useValue(shared, ({ title }) => title)} ${state}]`;
}

function Present({ state }: { state: object }) {
  usePresence(useDocument("a", board), state);
  return null;
}

test("two components share one document and one room, which closes with the last of them", async (t) => {
  const { url, joins, sockets, peer } = await serve(t);
  const { element, render } = page(t);
  const [other, seen] = [await peer("a"), [] as Board[]];
  other.root.title.insert(0, "Trip");
  const first = h(Title, { seen });
  render(app({ url, token: "ann" }, first, h(Title, { seen }), h(Present, { state: { name: "Ann" } })));
  await until(
    () => element.textContent === "[Trip online][Trip online]" && other.room.others.states.size === 1,
  );
  t.is(new Set(seen).size, 1);
  render(app({ url, token: "ann" }, first, null));
  other.root.title.insert(4, "!");
  await until(() => element.textContent === "[Trip! online]");
  t.deepEqual(joins, ["a ann"]);
  render(app({ url, token: "ann" }));
  await until(() => other.room.others.states.size === 0);
  t.is(sockets.size, 1);
  render(null);
  await until(() => sockets.size === 0);
});

test("a change renders only the components that read it", async (t) => {
  const { url, peer } = await serve(t);
  const { element, render } = page(t);
  const { root } = await peer("a");
  for (const id of ["x", "y"]) root.items.at(id).what.insert(0, id);
  const rendered = new Set<string>();
  function Item({ id }: { id: string }) {
    rendered.add(id);
    // The selector throws once the item is deleted. The list removes this component first.
    return useValue(useDocument("a", board), ({ items }) => ({ what: items[id]!.what })).what;
  }
  function List() {
    rendered.add("list");
    const ids = useValue(useDocument("a", board), ({ items }) => Object.keys(items));
    return ids.map((id) => h(Item, { id, key: id }));
  }
  render(app({ url }, h(List)));
  await until(() => element.textContent === "xy");
  rendered.clear();
  root.items.at("x").done.enable();
  root.items.at("y").what.insert(1, "!");
  await until(() => element.textContent === "xy!");
  t.deepEqual([...rendered], ["y"]);
  root.items.delete("x");
  await until(() => element.textContent === "y!");
});

test("a new name or account never shows the earlier document, and a new token keeps it", async (t) => {
  const { url, joins, sockets, peer } = await serve(t);
  const { element, render } = page(t);
  (await peer("a")).root.title.insert(0, "A");
  (await peer("b")).root.title.insert(0, "B");
  render(app({ url, account: "ann", token: () => "old" }, h(Title)));
  await until(() => element.textContent === "[A online]");
  render(app({ url, account: "ann", token: () => "new" }, h(Title)));
  t.is(element.textContent, "[A online]");
  render(app({ url, account: "ann", token: () => "new" }, h(Title, { name: "b" })));
  t.is(element.textContent, "[ offline]");
  await until(() => element.textContent === "[B online]");
  render(app({ url, account: "bob", token: "banned" }, h(Title, { name: "b" })));
  t.is(element.textContent, "[ offline]");
  await until(() => element.textContent === "[ refused]" && sockets.size === 1);
  t.deepEqual(joins, ["a old", "b new", "b banned"]);
});

for (const what of ["component", "provider"])
  test(`offline changes are sent after the ${what} was unmounted`, async (t) => {
    const served = await serve(t);
    const { element, render } = page(t);
    const [other, seen] = [await served.peer("a"), [] as Board[]];
    let user = "ann";
    const props = { url: served.url, token: () => user };
    render(app(props, h(Title, { seen })));
    await until(() => element.textContent === "[ online]");
    served.cut();
    await until(() => element.textContent === "[ offline]");
    seen.at(-1)!.root.title.insert(0, "late");
    render(what === "component" ? app(props) : null);
    if (what === "provider") user = "bob";
    served.isCut = false;
    await until(() => other.root.title.toString() === "late");
    t.deepEqual(served.joins, ["a ann", "a ann"]);
    if (what === "provider") await until(() => served.sockets.size === 0);
  });

test("a change after the room was closed is sent", async (t) => {
  const { url, peer } = await serve(t);
  const { element, render } = page(t);
  const [other, seen] = [await peer("a"), [] as Board[]];
  render(app({ url }, h(Title, { seen })));
  await until(() => element.textContent === "[ online]");
  seen.at(-1)!.others.set({ name: "Ann" });
  await until(() => other.room.others.states.size === 1);
  render(app({ url }));
  await until(() => other.room.others.states.size === 0);
  seen.at(-1)!.root.title.insert(0, "upload done");
  await until(() => other.root.title.length > 0);
  t.is(other.root.title.toString(), "upload done");
});

test("an account's offline changes are not sent once another account has signed in", async (t) => {
  const served = await serve(t);
  const { element, render } = page(t);
  const seen: Board[] = [];
  let room: ReturnType<typeof useRoom>;
  const Probe = () => {
    room = useRoom(useDocument("a", board)) ?? room;
    return null;
  };
  served.cut();
  render(app({ url: served.url, account: "ann" }, h(Title, { seen }), h(Probe)));
  await until(() => room);
  const dispose = room![Symbol.dispose].bind(room);
  let isClosed = false;
  room![Symbol.dispose] = () => {
    isClosed = true;
    dispose();
  };
  seen.at(-1)!.root.title.insert(0, "by Ann");
  render(app({ url: served.url, account: "bob" }, h(Title)));
  served.isCut = false;
  await until(() => element.textContent === "[ online]");
  t.true(isClosed);
  t.is((await served.peer("a")).root.title.toString(), "");
});

test("presence is merged from components and editors, and is withdrawn with them", async (t) => {
  const { url } = await serve(t);
  const [ann, bob, seen] = [page(t), page(t), [] as Board[]];
  const Others = () =>
    JSON.stringify(useOthers(useDocument("a", board), (all) => all.map(({ replica: _, ...state }) => state)));
  const show = (...states: object[]) =>
    ann.render(
      app({ url, token: "ann" }, h(Title, { seen }), ...states.map((state) => h(Present, { state })), null),
    );
  const sees = (...states: object[]) => until(() => bob.element.textContent === JSON.stringify(states));
  bob.render(app({ url, token: "bob" }, h(Others)));
  show({ name: "Ann" }, { x: 1 });
  await sees({ name: "Ann", x: 1, user: "ann" });
  show({ name: "Anne" });
  await sees({ name: "Anne", user: "ann" });
  show();
  await sees();
  show({ name: "Ann" });
  seen.at(-1)!.others.set({ color: "red" });
  await sees({ name: "Ann", color: "red", user: "ann" });
  t.pass();
});

test("undo reverts this page's changes, also those made before the button was mounted", async (t) => {
  const { url, peer } = await serve(t);
  const { element, render } = page(t);
  const [other, seen] = [await peer("a"), [] as Board[]];
  let controls!: ReturnType<typeof useUndo>;
  const Buttons = () => {
    controls = useUndo(useDocument("a", board));
    return `${controls.canUndo} ${controls.canRedo}`;
  };
  render(app({ url }, h(Title, { seen })));
  seen.at(-1)!.root.title.insert(0, "mine");
  await until(() => other.root.title.length === 4);
  other.root.title.insert(4, "+");
  render(app({ url }, h(Title, { seen }), h(Buttons)));
  await until(() => element.textContent === "[mine+ online]true false");
  t.true(controls.undo());
  await until(() => element.textContent === "[+ online]false true");
  t.true(controls.redo());
  await until(() => element.textContent === "[mine+ online]true false");
});

test("server rendering does not connect, and its HTML is hydrated without errors", async (t) => {
  const { url, joins, peer } = await serve(t);
  const Field = () => h("textarea", { ref: useText(useDocument("a", board), (root) => root.title) });
  const tree = app({ url, token: "ann" }, h(Title), h(Field));
  const element = document.createElement("div");
  element.innerHTML = renderToString(tree);
  (await peer("a")).root.title.insert(0, "Trip");
  t.deepEqual([element.textContent, joins], ["[ offline]", []]);
  const errors: unknown[] = [];
  const root = hydrateRoot(element, tree, { onRecoverableError: (error) => errors.push(error) });
  t.teardown(() => root.unmount());
  await until(() => element.textContent === "[Trip online]");
  t.deepEqual([element.querySelector("textarea")!.value, errors], ["Trip", []]);
});

test("wrong use gets an error that says what to do", (t) => {
  const fails = (use: () => unknown, message: RegExp) =>
    t.throws(() => renderToString(app({ url: "/" }, h(use as () => null))), { message });
  t.throws(() => renderToString(h(Title)), { message: /DocumentsProvider/ });
  fails(() => useDocument(undefined as never), /must be a string/);
  fails(() => useValue({} as never), /result of useDocument/);
  fails(() => [useDocument("a", board), useDocument("a")], /same schema/);
  fails(() => useText(useDocument("a", board), (root) => root.items as never), /plain text/);
});

test("an undo step ends with the component that began it, and with no other", async (t) => {
  const { url } = await serve(t);
  const { render } = page(t);
  const controls: Record<string, ReturnType<typeof useUndo>> = {};
  let shared!: Board;
  function Card({ id }: { id: string }) {
    shared = useDocument("a", board);
    controls[id] = useUndo(shared);
    return null;
  }
  const show = (ids: string) =>
    render(
      app(
        { url },
        [...ids].map((id) => h(Card, { id, key: id })),
      ),
    );
  show("abc");
  controls.c!.beginStep();
  controls.b!.beginStep();
  for (const ids of ["abc", "ab", "a", "a"]) {
    show(ids);
    shared.root.title.insert(0, "x");
  }
  t.deepEqual(
    [1, 2, 3].map(() => controls.a!.undo() && shared.root.title.length),
    [3, 2, 0],
  );
});

for (const unmounted of ["component", "element"])
  test(`a drag whose ${unmounted} is replaced stays one undo step, until the pointer is up`, async (t) => {
    const { url } = await serve(t);
    const { element, render } = page(t);
    let shared!: Board;
    let controls!: ReturnType<typeof useUndo>;
    function Card({ column }: { column: number }) {
      shared = useDocument("a", board);
      controls = useUndo(shared);
      return h("p", { key: column, onPointerDown: controls.beginStep, onPointerUp: controls.endStep });
    }
    const show = (column: number) =>
      render(app({ url }, h(Card, { column, key: unmounted === "component" ? column : 0 })));
    const fire = (target: Node, type: string) =>
      target.dispatchEvent(new window.PointerEvent(type, { bubbles: true }));
    const write = () => shared.root.title.insert(0, "x");
    show(1);
    fire(element.firstChild!, "pointerdown");
    write();
    show(2);
    write();
    element.addEventListener("pointerup", write);
    fire(element, "pointerup");
    await new Promise((resolve) => setTimeout(resolve));
    write();
    t.deepEqual(
      [1, 2].map(() => controls.undo() && shared.root.title.length),
      [3, 0],
    );
  });
