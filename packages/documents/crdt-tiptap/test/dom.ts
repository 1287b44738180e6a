// Gives this process a DOM. Import it before ProseMirror, which looks for one when it is loaded.
import { Window } from "happy-dom";

const window = new Window();
const { document, KeyboardEvent } = window;
const requestAnimationFrame = window.requestAnimationFrame.bind(window);
Object.assign(globalThis, { window, document, KeyboardEvent, requestAnimationFrame });
