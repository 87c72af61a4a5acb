// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

final class HotSpotCollectorTest {
  @Test
  void leavesTheHeapAloneOnAJvmWithoutTheBean() {
    assertThatCode(() -> new HotSpotCollector(() -> null).keepFree(10, 30))
        .doesNotThrowAnyException();
  }

  @Test
  void leavesTheHeapAloneOnAJvmWithoutTheFlags() {
    var bean =
        (HotSpotDiagnosticMXBean)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {HotSpotDiagnosticMXBean.class},
                (proxy, method, arguments) -> {
                  throw new IllegalArgumentException("no such VM option");
                });

    assertThatCode(() -> new HotSpotCollector(() -> bean).keepFree(10, 30))
        .doesNotThrowAnyException();
  }
}
