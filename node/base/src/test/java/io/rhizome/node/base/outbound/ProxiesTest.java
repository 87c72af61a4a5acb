// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProxiesTest {
  private static @Nullable HttpProxy proxy(String url, Map<String, String> environment)
      throws OutboundException {
    return new Proxies(environment).proxyFor(ServerAddress.of(URI.create(url)));
  }

  @Test
  void prefersLowerCaseAndTheVariableOfTheScheme() throws Exception {
    Map<String, String> all =
        Map.of("https_proxy", "lower:1", "HTTPS_PROXY", "upper:2", "ALL_PROXY", "http://all/");

    assertThat(proxy("https://a.test", all))
        .isEqualTo(new HttpProxy("https_proxy", "lower", 1, ""));
    assertThat(proxy("http://127.0.0.1", all)).isEqualTo(new HttpProxy("ALL_PROXY", "all", 80, ""));
    assertThat(proxy("http://a.test", Map.of("HTTPS_PROXY", "upper:2"))).isNull();
  }

  @Test
  void exemptsDomainsPortsAndNetworks() throws Exception {
    Map<String, String> environment =
        Map.of("HTTPS_PROXY", "p:3128", "NO_PROXY", ".a.test,b.test:443, 10.0.0.0/8,::1,x/y");

    for (String host : List.of("cdn.a.test", "b.test", "10.2.3.4:9093", "[::1]")) {
      assertThat(proxy("https://" + host, environment)).as(host).isNull();
    }
    for (String host : List.of("club.test", "b.test:8443", "11.2.3.4", "[::2]")) {
      assertThat(proxy("https://" + host, environment)).as(host).isNotNull();
    }
  }

  @Test
  void takesAPasswordWithOrWithoutEscapes() throws Exception {
    assertThat(proxy("https://a.test", Map.of("HTTPS_PROXY", "http://me:a@b%23%+@my_proxy:8080")))
        .isEqualTo(new HttpProxy("HTTPS_PROXY", "my_proxy", 8080, "me:a@b#%+"))
        .hasToString("the proxy my_proxy:8080");
  }

  @Test
  void refusesAnotherKindOfProxyWithoutShowingIt() {
    for (String value : List.of("socks5://me:secret@p:1080", "http://me:secret@p:99999")) {
      assertThatThrownBy(() -> proxy("https://a.test", Map.of("HTTPS_PROXY", value)))
          .hasMessageStartingWith("HTTPS_PROXY must be http://")
          .hasMessageNotContaining("secret");
    }
  }
}
