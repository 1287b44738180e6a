// The parts of the page around the list: the account, notices, and the buttons that open dialogs.
import { html, type TemplateResult } from "lit-html";
import { ApiError } from "../api.ts";
import { chooseList, signIn, signOut } from "./account.ts";
import { isOwner, mayWrite, owner, refusal, room } from "./current.ts";
import { refreshLists, session } from "./session.ts";
import { deleteList, share } from "./sharing.ts";
import { showVersions } from "./versions.ts";

let hasSessionEnded = false;

/** The server rejects an ended session like a withdrawn share. A request tells the two apart. */
export function onSessionEnded(listener: () => void): void {
  const stop = room.onStatus(() => {
    if (session === undefined || refusal() !== "forbidden") return;
    stop();
    refreshLists().catch((error) => {
      hasSessionEnded = error instanceof ApiError && error.status === 401;
      listener();
    });
  });
}

export const navigation = (): TemplateResult =>
  html`<nav class="row" aria-label="Account">
    <h1>${session ? `Signed in as ${session.user}` : "A shared to-do list"}</h1>
    <button ?hidden=${!session} @click=${chooseList}>Lists</button>
    <button ?hidden=${!session} @click=${signOut}>Sign out</button>
    <button ?hidden=${session && !hasSessionEnded} @click=${signIn}>Sign in</button>
  </nav>`;

export function accessOf(): string {
  if (owner === undefined) return "open to all visitors";
  return isOwner ? "your private list" : `shared by ${owner}${mayWrite() ? "" : ", read only"}`;
}

function reasonOf(error: Error): string {
  if (refusal() === "deleted") return "This list was deleted.";
  if (refusal() !== "forbidden") return error.message;
  if (session === undefined) return "This list is private. Sign in to open it.";
  if (hasSessionEnded || isOwner || owner === undefined) return "Your session has ended. Sign in again.";
  return `You have no access to this list. Ask ${owner} to share it.`;
}

export function noticeOf(hasUnsent: boolean): TemplateResult | undefined {
  const { error, problem } = room.status;
  const unsent = hasUnsent ? "Your last changes have not reached the server." : "";
  if (error === undefined) return problem && html`<p class="notice" role="alert">${problem.message}</p>`;
  return html`<p class="notice" role="alert">
    ${reasonOf(error)} ${unsent}
    <button ?hidden=${!session || refusal() === "deleted"} @click=${() => room.retry()}>Try again</button>
  </p>`;
}

export function listActions(): TemplateResult | undefined {
  if (room.status.error !== undefined) return undefined;
  return html`<button @click=${showVersions}>Versions</button>
    <button ?hidden=${!isOwner} @click=${share}>Share</button>
    <button ?hidden=${!isOwner} @click=${deleteList}>Delete</button>`;
}
