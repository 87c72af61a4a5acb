// SPDX-License-Identifier: Apache-2.0
// A reverse proxy that serves a node under a path prefix.
import { once } from "node:events";
import { Agent, createServer, request } from "node:http";

const PREFIX = "/tools/rhizome/";

/** `responses` maps paths to JSON that replaces the node's response. A value with `error` gets the status 503. */
export async function startProxy(nodeUrl, responses = {}) {
  const agent = new Agent({ keepAlive: true });
  const server = createServer((incoming, outgoing) => {
    if (!incoming.url.startsWith(PREFIX)) return outgoing.writeHead(404).end();
    const path = incoming.url.slice(PREFIX.length);
    const json = responses[path.split("?")[0]];
    if (json) return outgoing.writeHead(json.error ? 503 : 200).end(JSON.stringify(json));
    const { host, origin, ...headers } = incoming.headers;
    const upstream = request(nodeUrl, { path: `/${path}`, method: incoming.method, headers, agent });
    upstream.on("response", (response) => response.pipe(outgoing.writeHead(response.statusCode, response.headers)));
    upstream.on("error", () => outgoing.destroy());
    incoming.pipe(upstream);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${server.address().port}${PREFIX}`,
    close() {
      server.close().closeAllConnections();
      // The upstream connection of a request that the browser aborted would keep the process alive.
      agent.destroy();
    },
  };
}
