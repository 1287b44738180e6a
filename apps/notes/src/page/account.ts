// The dialogs for signing in and out, and for choosing a list.
import type { Room } from "@coterie/crdt-sync/client";
import { html, type TemplateResult } from "lit-html";
import { ownerOf, type Session } from "../api.ts";
import { addressOf, client, createList, room } from "./current.ts";
import { Dialog, submitted } from "./dialog.ts";
import {
  call,
  clearSession,
  knownLists,
  refreshLists,
  session,
  startSession,
  unsentLists,
} from "./session.ts";

function linkTo(name: string): TemplateResult {
  const title = knownLists().find((known) => known.name === name)?.title;
  return html`<a href=${addressOf(name)}>${title || (ownerOf(name) ? "Untitled list" : name)}</a>`;
}

/** Resolves with whether the server has stored all changes of a room within 10 s. */
function isSent(room: Room): Promise<boolean> {
  return new Promise((resolve) => {
    const check = (): void => {
      const { isStored, error } = room.status;
      if (isStored || error !== undefined) resolve(error === undefined);
    };
    room.onStatus(check);
    setTimeout(resolve, 10_000, false);
    check();
  });
}

/** An account has its own copies, so it would never send a guest's offline changes. Copies that cannot be sent stay. */
async function sendGuestCopies(): Promise<void> {
  await isSent(room);
  const sending = (await client.listKept()).map(async ({ name }) => {
    if (await isSent(client.open(name, createList()))) await client.deleteKept(name);
  });
  await Promise.all(sending);
}

/** After a session has ended, only its user may sign in, because the browser still keeps that user's lists. */
export function signIn(): void {
  const submit = (event: SubmitEvent): void => {
    const { action, ...fields } = submitted(event);
    dialog.run(async () => {
      const started = await call<Session>(action!, fields);
      if (session === undefined) await sendGuestCopies().catch(() => {});
      startSession(started);
    });
  };
  const dialog = new Dialog(
    "Sign in",
    () => html`<p>With an account, you can keep private lists and share them.</p>
      <form class="stack" @submit=${submit}>
        <label>Name
          <input name="user" required autocomplete="username" autocapitalize="none"
            value=${session?.user ?? ""} ?readonly=${session !== undefined} />
        </label>
        <label>Password <input name="password" type="password" required autocomplete="current-password" /></label>
        <div class="row">
          <button class="primary" name="action" value="sign-in">Sign in</button>
          <button name="action" value="sign-up" ?hidden=${session !== undefined}>Create account</button>
        </div>
      </form>`,
  );
}

async function leave(): Promise<void> {
  await client.deleteKept();
  // Offline, the server is not told. The cookie that remains is useless without the session's key.
  const telling = call("sign-out").catch(() => {});
  clearSession();
  document.body.hidden = true;
  await telling;
  location.replace("/");
}

export function signOut(): void {
  const unsent = unsentLists();
  const warning = (): TemplateResult =>
    html`<p>These lists have changes that have not reached the server. If you sign out now, the changes are lost.</p>
      <ul>${unsent.map((name) => html`<li>${linkTo(name)}</li>`)}</ul>
      <p>To send the changes, open each list while you are online.</p>
      <div class="row">
        <button class="primary" @click=${() => dialog.close()}>Stay signed in</button>
        <button class="danger" @click=${() => dialog.run(leave)}>Discard changes and sign out</button>
      </div>`;
  const dialog: Dialog = new Dialog(
    "Sign out",
    unsent.length > 0 ? warning : () => html`<p>Signing out…</p>`,
  );
  if (unsent.length === 0) dialog.run(leave);
}

export function chooseList(): void {
  const dialog = new Dialog(
    "Your lists",
    () => html`<ul>
      ${knownLists()
        .toSorted((a, b) => a.title.localeCompare(b.title))
        .map(
          ({ name, role }) => html`<li>
            ${linkTo(name)} <small>${role === "owner" ? "yours" : `from ${ownerOf(name)}, as ${role}`}</small>
          </li>`,
        )}
      <li><a href="/">to do</a> <small>open to all visitors</small></li>
    </ul>`,
  );
  dialog.run(refreshLists);
}
