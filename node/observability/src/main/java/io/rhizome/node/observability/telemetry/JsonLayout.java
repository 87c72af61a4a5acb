// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.LayoutBase;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/**
 * A log event as one line of JSON: {@code time}, {@code level}, {@code logger}, {@code message},
 * {@code node}, {@code trace_id} in a traced request, {@code error} with the stack trace. Logback's
 * {@code JsonEncoder} has fixed names for its fields, which differ from these.
 */
public final class JsonLayout extends LayoutBase<ILoggingEvent> {
  private static final JsonFactory JSON = new JsonFactory();

  @Override
  public String doLayout(ILoggingEvent event) {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(line)) {
      json.writeStartObject();
      json.writeStringField("time", event.getInstant().toString());
      json.writeStringField("level", event.getLevel().toString());
      json.writeStringField("logger", event.getLoggerName());
      json.writeStringField("message", event.getFormattedMessage());
      optional(json, "node", event.getLoggerContextVO().getPropertyMap().get(LogFormat.NODE));
      optional(json, "trace_id", event.getMDCPropertyMap().get("trace_id"));
      IThrowableProxy error = event.getThrowableProxy();
      optional(json, "error", error == null ? null : ThrowableProxyUtil.asString(error));
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to a string cannot fail", e);
    }
    return line.append('\n').toString();
  }

  private static void optional(JsonGenerator json, String name, @Nullable String value)
      throws IOException {
    if (value != null) {
      json.writeStringField(name, value);
    }
  }
}
