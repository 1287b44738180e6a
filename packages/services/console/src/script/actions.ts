// Sends forms without leaving the page, and shows questions in a dialog.
import { create, find, isLive, main, notices, parse, setChecked } from "./dom.ts";
import { refresh } from "./refresh.ts";

const dialog = document.body.appendChild(create("dialog"));
dialog.setAttribute("aria-labelledby", "question");
let [isBusy, sent] = [false, 0];
let shown: Element | undefined;
/** The button that has started the action. */
let origin: HTMLElement | null = null;

export function showNotice(notice: Element): void {
  shown?.remove();
  shown = notices.appendChild(notice);
  notice.append(create("button", { textContent: "Close", onclick: () => notice.remove() }));
  if (notice.matches(".done")) setTimeout(() => notice.remove(), 8_000);
}

const timeFieldOf = (form: Element) => form.querySelector<HTMLInputElement>("[type=datetime-local]");

function useLocalTime(form: Element): void {
  const field = timeFieldOf(form);
  if (!field) return;
  find(form, "#zone").textContent = `(${Intl.DateTimeFormat().resolvedOptions().timeZone})`;
  if (!field.hasAttribute("data-utc")) return;
  const time = new Date(`${field.value}Z`);
  field.value = new Date(time.getTime() - 60_000 * time.getTimezoneOffset()).toISOString().slice(0, 19);
}

/** Resolves with the server's question or notice. */
async function send(form: HTMLFormElement, submitter: HTMLElement | null): Promise<Element> {
  const body = new URLSearchParams([...new FormData(form, submitter)] as string[][]);
  // The page may not have been refreshed since the last action.
  body.set("once", `${body.get("once")}.${sent++}`);
  const time = timeFieldOf(form);
  if (time) body.set("offset", String(new Date(time.value).getTimezoneOffset()));
  const headers = { "x-console-script": "2" };
  const request = { method: "POST", body, headers, signal: AbortSignal.timeout(30_000) };
  const text = await fetch(form.getAttribute("action")!, request)
    .then((response) => response.text())
    .catch(() => "");
  const textContent = text.includes("No access")
    ? "You have no access, so nothing was changed. Reload the page to log in again."
    : "No answer. The action may have been carried out: check before you repeat it.";
  const found = parse(text).querySelector(".question, .notice");
  return found ?? create("p", { className: "notice failed", textContent });
}

export async function onSubmit(event: SubmitEvent): Promise<void> {
  const [form, submitter] = [event.target as HTMLFormElement, event.submitter];
  if (form.method !== "post" || !isLive()) return;
  event.preventDefault();
  if (isBusy || submitter?.closest(".gone")) return;
  if (!dialog.open) origin = submitter;
  isBusy = true;
  document.body.classList.add("busy");
  const answer = await send(form, submitter);
  if (answer.matches(".question")) {
    dialog.replaceChildren(answer);
    useLocalTime(answer);
    if (!dialog.open) dialog.showModal();
    find(answer, "[autofocus]").focus();
  } else if (dialog.open && form.querySelector("#value") && answer.matches(".failed")) {
    // The dialog stays open, so that the typed text is not lost.
    form.querySelector("[role=alert]")?.remove();
    find(form, ".buttons").before(Object.assign(answer, { className: "bad", role: "alert" }));
  } else {
    dialog.close();
    showNotice(answer);
    if (origin?.closest(".selection") && !answer.matches(".failed")) {
      setChecked(main, ":checked", false);
      main.focus({ preventScroll: true });
    }
    await refresh(origin?.closest("[data-rows] > *") ?? main);
  }
  isBusy = false;
  document.body.classList.remove("busy");
}

export function onClick(event: MouseEvent): void {
  const target = event.target as Element;
  // The second click of a double click would hit whatever the first one has brought up.
  if (event.detail > 1 && target.closest("form[method=post] :is(button, a)")) return event.preventDefault();
  if (!(dialog.open && target.closest("[data-back]"))) return;
  event.preventDefault();
  dialog.close();
}
