// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PageRulesTest {
  private final List<PageRules> atHome =
      List.of(
          PageRules.ofNode(List.of(), true, host -> false),
          PageRules.ofGateway(List.of(), List.of(), true));

  @Test
  void takesNoOtherSiteOrHostForALocalApp() {
    assertThat(PageRules.isOfLocalApp(null, "127.0.0.1:8000")).isTrue();
    assertThat(PageRules.isOfLocalApp(null, "[::1]:8000")).isTrue();
    assertThat(PageRules.isOfLocalApp("https://site.example", "127.0.0.1:8000")).isFalse();
    assertThat(PageRules.isOfLocalApp(null, "ai.example")).isFalse();
    assertThat(PageRules.isOfLocalApp(null, "host.docker.internal:8000")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "app://obsidian.md",
        "file://",
        "tauri://localhost",
        "http://tauri.localhost",
        "vscode-webview://1a2b",
        "vscode-file://vscode-app",
        "http://localhost:5173",
        "https://127.0.0.1",
        "http://0.0.0.0:3000",
        "http://[::1]:80"
      })
  void allowsWhatOllamaAllowsOnlyForLocalApps(String origin) {
    assertThat(PageRules.isOfLocalApp(origin, "localhost:8000")).isTrue();
    assertThat(atHome).allMatch(rules -> rules.allowsOrigin(origin));
    assertThat(PageRules.ofGateway(List.of(), List.of(), false).allowsOrigin(origin)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "",
        "https://site.example",
        "http://localhost.site.example",
        "http://192.168.1.2",
        "https://site.example/app://",
        "chrome-extension://abc",
        "http://localhost@site.example"
      })
  void refusesOtherPages(String origin) {
    assertThat(atHome).noneMatch(rules -> rules.allowsOrigin(origin));
  }

  @Test
  void knowsTheHostOfANamedOriginWithAnUnderscore() {
    PageRules rules = PageRules.ofNode(List.of("http://My_app.example:80"), true, host -> false);
    assertThat(rules.allowsAuthority("my_app.example:8000")).isTrue();
  }
}
