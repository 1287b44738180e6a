import { Transaction } from "@codemirror/state";
import { EditorView, ViewPlugin } from "@codemirror/view";

/** The facet with the plugins of a state, which CodeMirror does not export. */
const viewPlugins = ViewPlugin.define(() => ({})).extension.at(-1).facet;

// CodeMirror reports errors to the window, if there is no exception sink.
globalThis.window ??= { onerror: () => true };
globalThis.KeyboardEvent ??= class extends Event {
  constructor(type, init) {
    super(type, init);
    const { key, keyCode = 0, shiftKey = false, altKey = false, ctrlKey = false, metaKey = false } = init;
    Object.assign(this, { key, keyCode, shiftKey, altKey, ctrlKey, metaKey });
  }
};

/** An editor without a DOM. It applies transactions, and notifies plugins and listeners as CodeMirror's view does. */
export function HeadlessView({
  state,
  dispatchTransactions = (transactions, view) => view.update(transactions),
}) {
  let plugins = [];
  let isUpdating = false;
  const open = () => {
    plugins = view.state.facet(viewPlugins).map(({ plugin }) => ({ plugin }));
    for (const one of plugins) one.value = one.plugin.create(view);
  };
  const close = () => {
    for (const { value } of plugins.splice(0)) value.destroy?.();
  };
  const members = {
    state,
    composing: false,
    hasFocus: false,
    dispatch(...specs) {
      const isMade = specs[0] instanceof Transaction || Array.isArray(specs[0]);
      dispatchTransactions(isMade ? specs.flat() : [view.state.update(...specs)], view);
    },
    update(transactions) {
      if (isUpdating) throw new Error("The editor is being updated.");
      const startState = view.state;
      if (transactions[0].startState !== startState) throw new RangeError("The transaction is too old.");
      view.state = transactions.at(-1).state;
      const changes = transactions.map((one) => one.changes).reduce((all, next) => all.compose(next));
      const update = {
        view,
        state: view.state,
        startState,
        transactions,
        changes,
        docChanged: !changes.empty,
        selectionSet: transactions.some(({ selection }) => selection !== undefined),
        focusChanged: false,
      };
      isUpdating = true;
      // After a change of the configuration, the plugins that remain keep their values.
      const before = plugins;
      plugins = view.state
        .facet(viewPlugins)
        .map(({ plugin }) => before.find((one) => one.plugin === plugin) ?? { plugin });
      for (const one of before) if (!plugins.includes(one)) one.value.destroy?.();
      for (const one of plugins)
        if (before.includes(one)) one.value.update?.(update);
        else one.value = one.plugin.create(view);
      isUpdating = false;
      for (const listener of view.state.facet(EditorView.updateListener)) listener(update);
    },
    setState(next) {
      close();
      view.state = next;
      open();
    },
    plugin: (wanted) => plugins.find(({ plugin }) => plugin === wanted)?.value ?? null,
    contentDOM: {
      dispatchEvent(event) {
        for (const { plugin, value } of plugins)
          plugin.domEventHandlers?.[event.type]?.call(value, event, view);
      },
    },
    /** Ends a composition, as an input method does. */
    endComposition() {
      view.composing = false;
      for (const { plugin, value } of plugins) plugin.domEventObservers?.compositionend?.call(value);
    },
    destroy: close,
  };
  const view = Object.create(
    EditorView.prototype,
    Object.fromEntries(Object.entries(members).map(([name, value]) => [name, { value, writable: true }])),
  );
  open();
  return view;
}
