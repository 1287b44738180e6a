import { html, type TemplateResult } from "lit-html";
import { changed, fail } from "./actions.ts";

/** Shown in place of a part whose module has not arrived. */
export const loading: TemplateResult = html`<p class="quiet">Loading…</p>`;

/** Returns a function that loads a module when first called, and then redraws the page. Until then, it returns undefined. */
export function later<Module>(load: () => Promise<Module>): () => Module | undefined {
  let module: Module | undefined;
  let isAsked = false;
  return () => {
    if (isAsked) return module;
    isAsked = true;
    void load().then(
      (loaded) => {
        module = loaded;
        changed();
      },
      (error: Error) => fail(`A part of the page could not be loaded: ${error.message}. Reload the page.`),
    );
    return module;
  };
}
