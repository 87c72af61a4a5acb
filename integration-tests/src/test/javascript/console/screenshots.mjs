// SPDX-License-Identifier: Apache-2.0
// Saves views of a running node's console as the documentation's images. deploy/console-images runs this file.
import { launchBrowser } from "./browser.mjs";

const SHOTS = {
  overview: { route: "#/overview", colorScheme: "light", lastElement: ".halves:has-text('unavailable')" },
  mesh: { route: "#/mesh", colorScheme: "dark", lastElement: ".with-aside:has(.flow:not(.lost))" },
  why: { route: "#/why?model=inspector&bytes=131072", colorScheme: "light", lastElement: ".decision" },
};
const viewport = { width: 1280, height: 860 };

const [nodeUrl, viewer, views] = process.argv.slice(2);
if (!views) throw new Error("usage: node screenshots.mjs NODE_URL VIEWER_KEY VIEW[,VIEW...]");
const browser = await launchBrowser();
// The browser does not know the test mesh's certificate authority.
const page = await browser.newPage({
  viewport,
  deviceScaleFactor: 1.5,
  reducedMotion: "reduce",
  ignoreHTTPSErrors: true,
});
page.setDefaultTimeout(120_000);
await page.addInitScript((keys) => sessionStorage.setItem("rhizome.keys:/", keys), JSON.stringify({ viewer }));
for (const name of views.split(",")) {
  const { route, colorScheme, lastElement } = SHOTS[name];
  await page.emulateMedia({ colorScheme });
  await page.goto(nodeUrl + route);
  const { y, height } = await page.locator(lastElement).boundingBox();
  const clip = { x: 0, y: 0, width: viewport.width, height: y + height + 11 };
  await page.screenshot({ path: `docs/console-${name}.png`, fullPage: true, clip });
}
await browser.close();
