// SPDX-License-Identifier: Apache-2.0
// Prints, as a JSON list, the milliseconds from navigation until the map with all nodes is painted.
// Usage: node first-paint.mjs NODE_URL NODES LOADS
import { launchBrowser } from "./browser.mjs";
import { startProxy } from "./proxy.mjs";
import { sampleResponses } from "./sample-mesh.mjs";

/** Runs in the page. The frame after the first one with all nodes begins when that one has been painted. */
function watchFrames(nodes) {
  globalThis.painted = new Promise((resolve) => {
    const finish = () => resolve(performance.now());
    const check = () =>
      requestAnimationFrame(document.querySelectorAll(".map .node").length === nodes ? finish : check);
    requestAnimationFrame(check);
  });
}

const [nodeUrl, nodes, loads] = process.argv.slice(2);
const proxy = await startProxy(nodeUrl, sampleResponses(Number(nodes)));
const browser = await launchBrowser();
const millis = [];
while (millis.length < Number(loads)) {
  const page = await browser.newPage(); // Each page has its own context, and so an empty cache.
  await page.addInitScript(watchFrames, Number(nodes));
  await page.goto(`${proxy.url}#/mesh`);
  millis.push(await page.evaluate(() => globalThis.painted));
  await page.close();
}
await browser.close();
proxy.close();
console.log(JSON.stringify(millis));
