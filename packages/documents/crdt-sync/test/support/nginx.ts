// Starts a real nginx on loopback.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort, temporaryFolder } from "@coterie/test-support";
import type { ExecutionContext } from "ava";

/** The path of nginx; undefined if it is not installed. */
export const nginx: string | undefined = [...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"]
  .map((folder) => join(folder, "nginx"))
  .find((program) => existsSync(program));

/** `/sync/` has the WebSocket settings of nginx's documentation, `/plain/` has none, and `/` has the pages. Returns the port. */
export async function startNginx(t: ExecutionContext, documents: number, pages: number): Promise<number> {
  const folder = temporaryFolder(t);
  const port = await freePort();
  const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${name};`,
  );
  const configuration = `daemon off; master_process off; pid pid; error_log errors; events {}
    http {
      access_log off; proxy_max_temp_file_size 0; ${folders.join(" ")}
      server {
        listen 127.0.0.1:${port};
        location / { proxy_pass http://127.0.0.1:${pages}; }
        location /plain/ { proxy_pass http://127.0.0.1:${documents}; }
        location /sync/ {
          proxy_pass http://127.0.0.1:${documents};
          proxy_http_version 1.1;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection "upgrade";
        }
      }
    }`;
  await writeFile(join(folder, "nginx.conf"), configuration);
  const child = spawn(nginx!, ["-p", folder, "-c", "nginx.conf"], { stdio: "ignore" });
  t.teardown(() => void child.kill());
  // nginx writes this file once it listens.
  while (!existsSync(join(folder, "pid"))) {
    if (child.exitCode !== null) throw new Error("nginx has not started.");
    await sleep(20);
  }
  return port;
}
