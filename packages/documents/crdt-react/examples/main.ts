import { DocumentsProvider } from "@coterie/crdt-react";
import { createElement, StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { Todos } from "./todos.tsx";

const name = location.hash.slice(1) || "Guest";
const page = createElement(DocumentsProvider, { url: "/" }, createElement(Todos, { name }));
createRoot(document.querySelector("#page")!).render(createElement(StrictMode, null, page));
