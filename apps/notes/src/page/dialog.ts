import { html, render, type TemplateResult } from "lit-html";

/** A modal dialog. The browser keeps the focus inside, closes it on Escape, and returns the focus. */
export class Dialog {
  readonly #element = document.createElement("dialog");
  readonly #title: string;
  readonly #view: () => TemplateResult;
  #error = "";
  #last = Promise.resolve();

  constructor(title: string, view: () => TemplateResult) {
    this.#title = title;
    this.#view = view;
    this.#element.ariaLabel = title;
    this.#element.onclose = () => this.#element.remove();
    document.body.append(this.#element);
    this.#draw();
    this.#element.showModal();
  }

  /** Runs an action after the earlier ones, and then shows the new state or the action's error. */
  run(action: () => Promise<unknown>): void {
    this.#last = this.#last.then(async () => {
      this.#element.ariaBusy = "true";
      this.#error = await action().then(
        () => "",
        (error: Error) => error.message,
      );
      this.#element.ariaBusy = "false";
      this.#draw();
    });
  }

  readonly close = (): void => this.#element.close();

  #draw(): void {
    render(
      html`<h2>${this.#title}</h2>
        ${this.#view()}
        <p role="alert">${this.#error}</p>
        <button class="close" aria-label="Close" @click=${this.close}>×</button>`,
      this.#element,
    );
    // The element that had the focus may have been removed.
    if (!this.#element.contains(document.activeElement)) this.#element.querySelector("button")!.focus();
  }
}

/** Stops a form from loading a page, and returns its fields, including the button that was pressed. */
export function submitted(event: SubmitEvent): Record<string, string> {
  event.preventDefault();
  const data = new FormData(event.target as HTMLFormElement, event.submitter);
  return Object.fromEntries(data) as Record<string, string>;
}
