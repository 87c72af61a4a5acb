// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.serving.api.json;

import org.jspecify.annotations.NullMarked;
