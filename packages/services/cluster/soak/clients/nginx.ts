import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** Below the interval of a client's pings, so nginx ends the connections of idle clients. */
const idleSeconds = 5;

export interface Balancer extends Disposable {
  /** How many connections nginx has ended because they were idle. */
  idleCuts(): number;
}

/** Runs nginx on a port of this machine, with all of its files in `folder`. Throws if nginx is not installed. */
export async function startNginx(
  folder: string,
  port: number,
  nodePorts: readonly number[],
): Promise<Balancer> {
  const [configuration, log] = [join(folder, "nginx.conf"), join(folder, "nginx.log")];
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path ${name};`,
  );
  writeFileSync(
    configuration,
    `daemon off;
    master_process off;
    pid nginx.pid;
    error_log nginx.log info;
    events {}
    http {
      access_log off;
      ${paths.join(" ")}
      upstream nodes {
        ${nodePorts.map((one) => `server 127.0.0.1:${one} fail_timeout=2s;`).join(" ")}
      }
      server {
        listen 127.0.0.1:${port};
        location / {
          proxy_pass http://nodes;
          proxy_http_version 1.1;
          proxy_set_header Upgrade $http_upgrade;
          proxy_set_header Connection upgrade;
          proxy_set_header X-Forwarded-For $remote_addr;
          proxy_read_timeout ${idleSeconds}s;
        }
      }
    }`,
  );
  const nginx = spawn("nginx", ["-p", folder, "-c", configuration, "-e", log], { stdio: "inherit" });
  await once(nginx, "spawn");
  return {
    idleCuts: () => readFileSync(log, "utf8").match(/timed out .* while proxying upgraded/g)?.length ?? 0,
    [Symbol.dispose]: () => void nginx.kill("SIGKILL"),
  };
}
