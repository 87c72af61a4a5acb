// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

class UrlsTest {
  @Test
  void readsTheHostsOfContainersAndTheirLogins() {
    assertThat(Urls.authority(URI.create("http://crew:a+b%40c@app_ollama_1:11434/v1")))
        .hasValue(new Urls.Authority("crew:a+b@c", "app_ollama_1", 11434));
    assertThat(Urls.authority(URI.create("http://[::1]/")))
        .hasValue(new Urls.Authority("", "::1", -1));
    for (String url :
        List.of("http://a_b:0", "http://a_b:65536", "http://a_b:x", "http:///a", "http://a..b")) {
      assertThat(Urls.authority(URI.create(url))).as(url).isEmpty();
    }
  }

  @Test
  void hidesLoginsAndNothingElse() {
    assertThat(Urls.withoutLogins("http://a:1 only=m@q4,http://u:p@/,#x@b:2,https://token@c"))
        .isEqualTo("http://a:1 only=m@q4,http://***@b:2,https://***@c");
    assertThat(Urls.withoutLogins("https://a:1/v?token=x@y https://u:p@b?token=x@y"))
        .isEqualTo("https://a:1/v?token=x@y https://***@b?token=x@y");
  }
}
