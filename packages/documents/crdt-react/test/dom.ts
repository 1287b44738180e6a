// Gives this process a DOM. Import it before react-dom, which looks for one when it is loaded.
import { Window } from "happy-dom";

const window = new Window();
Object.assign(globalThis, { window, document: window.document });
