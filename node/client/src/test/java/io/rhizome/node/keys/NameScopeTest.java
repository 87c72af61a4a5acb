// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NameScopeTest {
  @TempDir Path dir;

  private NameScope stored(String... named) throws IOException {
    return MeshAuthority.create(dir, NameScope.of(List.of(named))).scope().orElseThrow();
  }

  @Test
  void permitsTheUsualHostsAndThoseThatWereNamed() throws IOException {
    NameScope scope = stored("Example.org", "203.0.113.7", "198.51.100.9/25", "2001:db8::/32");

    assertThat(
            List.of(
                "nas.local",
                "localhost",
                "10.1.2.3",
                "172.31.0.1",
                "100.127.0.1",
                "fd7a:115c::1",
                "fe80::1%eth0",
                "example.org",
                "A.example.ORG",
                "*.example.org",
                "büro.example.org",
                "203.0.113.7",
                "198.51.100.127",
                "2001:db8::5"))
        .allMatch(scope::permits);
    assertThat(
            List.of(
                "bank.example",
                "badexample.org",
                "org",
                "*.org",
                "local.example",
                "172.32.0.1",
                "100.128.0.1",
                "203.0.113.8",
                "198.51.100.128",
                "2001:db9::1",
                "10.0.0.0/8",
                "a..local",
                ""))
        .noneMatch(scope::permits);
    assertThat(scope)
        .hasToString(
            "*.local, private addresses, example.org, 203.0.113.7, 198.51.100.0/25, 2001:db8::/32");
  }

  @Test
  void aDomainStandsForItsHosts() {
    assertThat(NameScope.of(List.of("a.example", "example", "b.example", "10.0.0.1")).named())
        .containsExactly("example");
  }

  @Test
  void theWidestRangeLiftsTheConstraintOnAddressesAlone() throws IOException {
    NameScope scope = stored("0.0.0.0/0");

    assertThat(List.of("203.0.113.8", "2001:db8::1")).allMatch(scope::permits);
    assertThat(scope.permits("bank.example")).isFalse();
    assertThat(scope.named()).containsExactly("0.0.0.0/0");
  }

  @Test
  void refusesMalformedAndTooManyNames() {
    for (String bad :
        List.of("a b", ".example", "example.", "*.example", "10.0.0.0/33", "a/8", "")) {
      assertThatThrownBy(() -> NameScope.of(List.of(bad))).hasMessageContaining("'" + bad + "'");
    }
    List<String> many =
        IntStream.rangeClosed(0, NameScope.MAX_NAMED).mapToObj(i -> "host-" + i).toList();
    assertThatThrownBy(() -> NameScope.of(many)).hasMessageContaining("at most 100");
  }
}
