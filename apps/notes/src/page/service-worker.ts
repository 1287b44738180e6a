// Keeps a copy of the page, so that it opens without the server. The lists are kept by `connectDocuments`.

/** The parts of a service worker's events that are used here. TypeScript's types for workers conflict with those for pages. */
interface WorkerEvent extends Event {
  readonly request: Request;
  waitUntil(work: Promise<unknown>): void;
  respondWith(response: Promise<Response>): void;
}

const cacheName = "coterie-notes";
/** A broken network may not report an error, so the copy is shown if the server has not answered within this time. */
const answerMs = 3_000;

/** Loads the page from the server, and replaces the copy. All lists have the same page. */
async function load(): Promise<Response> {
  const response = await fetch("/");
  // The page must also open if the browser has no room for the copy.
  if (response.ok) await (await caches.open(cacheName)).put("/", response.clone()).catch(() => {});
  return response;
}

/** Prefers the server's page, so that users get a new version at once. */
async function page(loading: Promise<Response>): Promise<Response> {
  const late = new Promise<undefined>((resolve) => setTimeout(resolve, answerMs));
  const fresh = await Promise.race([loading.catch(() => undefined), late]);
  return fresh?.ok ? fresh : ((await caches.match("/", { cacheName })) ?? loading);
}

addEventListener("install", (event) => (event as WorkerEvent).waitUntil(load()));

addEventListener("fetch", (given) => {
  const event = given as WorkerEvent;
  const { mode, method, url } = event.request;
  if (mode !== "navigate" || method !== "GET" || new URL(url).pathname !== "/") return;
  const loading = load();
  event.waitUntil(loading.catch(() => {}));
  event.respondWith(page(loading));
});
