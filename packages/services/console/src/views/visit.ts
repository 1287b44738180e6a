import type { Rights } from "../access.ts";
import type { Place } from "../address.ts";
import { type Html, html } from "../html.ts";

/** One request for a page: who asks, and for which page. */
export interface Visit {
  readonly place: Required<Place>;
  readonly rights: Rights;
  /** The text that proves that a form is from this console. */
  readonly token: string;
  /** The text that tells this page's forms from those of other pages. */
  readonly once: string;
  /** Milliseconds since 1970. */
  readonly now: number;
}

export const hidden = (name: string, value: string): Html =>
  html`<input type="hidden" name="${name}" value="${value}">`;

/** The fields that every form for an action has. */
export const formFields = ({ token, once }: Visit): Html =>
  html`${hidden("token", token)}${hidden("once", once)}`;
