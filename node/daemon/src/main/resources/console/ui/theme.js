// SPDX-License-Identifier: Apache-2.0
// Switches between light and dark. The system's preference applies until the user chooses.
import { html } from "./preact.js";

const STORAGE_KEY = "rhizome.theme";
const style = document.documentElement.style;
style.colorScheme = localStorage.getItem(STORAGE_KEY) ?? "";

function toggle() {
  const dark = style.colorScheme ? style.colorScheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  style.colorScheme = dark ? "light" : "dark";
  localStorage.setItem(STORAGE_KEY, style.colorScheme);
}

export const ThemeButton = () => html`
  <button class="plain" aria-label="Switch between light and dark" onClick=${toggle}>◐</button>
`;
