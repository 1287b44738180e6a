// The thread that builds the site's files for the page of `npm start`. See clone-site.ts in apps/cluster.
import { parentPort } from "node:worker_threads";
import { siteOnRequest } from "./site.ts";

const read = siteOnRequest();
parentPort!.on("message", (path: string) => {
  read(path).then(
    (body) => parentPort!.postMessage({ path, body }),
    (error) => parentPort!.postMessage({ path, error: String(error) }),
  );
});
