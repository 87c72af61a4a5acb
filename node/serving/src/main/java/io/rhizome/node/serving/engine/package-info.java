// SPDX-License-Identifier: Apache-2.0
/**
 * A call to an engine as the request path sees it: the request, its body, the reply and the names
 * of models. Knows neither HTTP clients nor the attached engines. Start reading at {@link
 * io.rhizome.node.serving.engine.AttachedEngines}.
 */
@NullMarked
package io.rhizome.node.serving.engine;

import org.jspecify.annotations.NullMarked;
