// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.rhizome.mesh.v1.EngineForecast;
import io.rhizome.scheduler.Forecast;

/** Converts forecasts to and from the messages between nodes. */
final class ForecastMessages {
  private ForecastMessages() {}

  static EngineForecast toMessage(Forecast forecast) {
    return EngineForecast.newBuilder()
        .setLoaded(forecast.loaded())
        .setLoadNanos(forecast.loadNanos())
        .setPromptByteNanos(forecast.promptByteNanos())
        .setTokenNanos(forecast.tokenNanos())
        .setAnswerTokens(forecast.answerTokens())
        .setReloadNanos(forecast.reloadNanos())
        .setInterrupts(forecast.interrupts())
        .setPreferred(forecast.preferred())
        .build();
  }

  static Forecast fromMessage(EngineForecast message) {
    return new Forecast(
        message.getLoaded(),
        message.getLoadNanos(),
        message.getPromptByteNanos(),
        message.getTokenNanos(),
        message.getAnswerTokens(),
        message.getReloadNanos(),
        message.getInterrupts(),
        message.getPreferred());
  }
}
