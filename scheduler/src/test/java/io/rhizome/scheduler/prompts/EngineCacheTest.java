// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Load;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class EngineCacheTest {
  private static final int KIB = 1_024;
  private final PrefixIndex index = new PrefixIndex();
  private final EngineCache cache = new EngineCache(index, "chat");

  private EngineCache.Turn serve(Prompt prompt) {
    EngineCache.Turn turn = cache.begin(prompt, Load.UNKNOWN);
    turn.onFirstToken();
    turn.onEnded();
    return turn;
  }

  private int cached(int conversation, int bytes) {
    return cache.report(Prompts.of(conversation, bytes)).cachedBytes();
  }

  @Test
  void expectsThePrefixThatTheEngineServedForThisModel() {
    serve(Prompts.of(1, 4 * KIB));

    assertThat(cached(1, 6 * KIB)).isEqualTo(4 * KIB);
    assertThat(cached(1, KIB)).isEqualTo(KIB);
    assertThat(cached(2, 6 * KIB)).isZero();
    assertThat(new EngineCache(index, "other").report(Prompts.of(1, KIB)).cachedBytes()).isZero();
  }

  @Test
  void expectsNothingOfARequestThatFailed() {
    cache.begin(Prompts.of(1, KIB), Load.UNKNOWN).onEnded();
    assertThat(cached(1, KIB)).isZero();
  }

  @Test
  void learnsThatTheEngineKeepsOnlyRecentPrompts() {
    for (int i = 0; i < 40; i++) {
      serve(Prompts.of(i, 8 * KIB));
      if (i >= 20) {
        serve(Prompts.of(i - 20, 8 * KIB)).onCachedShare(0);
        serve(Prompts.of(i, 8 * KIB)).onCachedShare(1);
      }
    }
    assertThat(cached(39, 8 * KIB)).isEqualTo(8 * KIB);
    assertThat(cached(20, 8 * KIB)).isLessThan(KIB);
  }

  @Test
  void weighsTheQueueByThePromptsThatWait() {
    serve(Prompts.of(1, 744));
    Load oneAhead = new Load(1, 1, 1_000, 1_000);
    EngineCache.Turn large = cache.begin(Prompts.of(2, 9_744), Load.UNKNOWN);
    assertThat(cache.weigh(oneAhead).queueNanos()).isEqualTo(10_000);

    large.onEnded();
    large.onEnded();
    assertThat(cache.weigh(oneAhead)).isEqualTo(oneAhead);
  }

  @Test
  void forgetsTheOldestPromptsWhenTheIndexIsFull() {
    int last = PrefixIndex.CAPACITY / Prompt.MAX_HASHES + 1;
    for (int i = 0; i <= last; i++) {
      serve(Prompts.of(i, Integer.MAX_VALUE));
    }
    assertThat(cached(0, KIB)).isZero();
    assertThat(cached(last, Integer.MAX_VALUE)).isEqualTo(4 * KIB * KIB);
  }

  @Test
  void ignoresHashesThatAPeerCannotHaveComputed() {
    assertThat(Prompt.of(-1, List.of(1, 2)).isEmpty()).isTrue();
    assertThat(Prompt.of(100, List.of(1, 2, 3)).hashes()).containsExactly(1);
    assertThat(Prompt.of(Integer.MAX_VALUE, Collections.nCopies(9_999, 1)).hashes())
        .hasSize(Prompt.MAX_HASHES);
  }
}
