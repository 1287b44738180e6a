// The dialogs of a list's owner.
import { html, type TemplateResult } from "lit-html";
import { live } from "lit-html/directives/live.js";
import { repeat } from "lit-html/directives/repeat.js";
import type { Member } from "../api.ts";
import { name } from "./current.ts";
import { Dialog, submitted } from "./dialog.ts";
import { call } from "./session.ts";

export function share(): void {
  let members: readonly Member[] = [];
  const load = async (): Promise<void> => {
    members = await call("members", { list: name });
  };
  const change = (action: string, fields: object, done?: () => void): void =>
    dialog.run(() =>
      call(action, { list: name, ...fields })
        .then(done)
        .then(load),
    );
  const add = (event: SubmitEvent): void => {
    const form = event.target as HTMLFormElement;
    change("share", submitted(event), () => form.reset());
  };
  const memberOf = ({ user, role }: Member): TemplateResult => {
    const setRole = ({ target }: Event): void =>
      change("share", { user, role: (target as HTMLSelectElement).value });
    return html`<li>
      <span>${user}</span>
      <select aria-label="Role of ${user}" .value=${live(role)} @change=${setRole}>
        <option>writer</option>
        <option>reader</option>
      </select>
      <button aria-label="Withdraw from ${user}" @click=${() => change("withdraw", { user })}>Withdraw</button>
    </li>`;
  };
  const dialog: Dialog = new Dialog(
    "Share this list",
    () => html`<form class="row" @submit=${add}>
        <label class="wide">Account <input name="user" required autocomplete="off" autocapitalize="none" /></label>
        <label>Role <select name="role"><option>writer</option><option>reader</option></select></label>
        <button class="primary">Add</button>
      </form>
      <ul>${repeat(members, ({ user }) => user, memberOf)}</ul>
      <p>Members find the list under “Lists”. They can also see its earlier versions.</p>`,
  );
  dialog.run(load);
}

export function deleteList(): void {
  const confirm = (): void => dialog.run(() => call("delete", { list: name }).then(dialog.close));
  const dialog: Dialog = new Dialog(
    "Delete this list",
    () => html`<p>The list and its versions are deleted for all members. This cannot be undone.</p>
      <div class="row">
        <button @click=${() => dialog.close()}>Keep it</button>
        <button class="danger" @click=${confirm}>Delete for good</button>
      </div>`,
  );
}
