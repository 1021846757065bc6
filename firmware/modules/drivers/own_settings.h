// Reads the settings of the outputs of a user's driver, and starts them. own_driver.h includes this file.
#ifndef OWN_SETTINGS_H
#define OWN_SETTINGS_H

#include "own_output.h"

// Writes the variable of the setting OWNER.KEY, given that of KEY.
NOINLINE static void name_variable(char *into, const char *owner, const char *bare) {
    out_length = 0;
    put("CONFIG_");
    put(owner);
    put(bare + sizeof "CONFIG" - 1);
    for (uint32_t i = 0; i < out_length && i < OUTPUT_VARIABLE_BYTES - 1; i++)
        *into++ = out[i] == '-' ? '_' : out[i] >= 'a' ? out[i] - 'a' + 'A' : out[i];
    *into = 0;
}

// The variable that applies to an output: its own, the bare one for the main output, or that for all.
NOINLINE static const char *variable_of_output(int32_t index, const char *bare, char *buffer) {
    char first;
    name_variable(buffer, output_names[index], bare);
    if (variable(buffer, &first, 1))
        return buffer;
    if (is_main_output(index) && variable(bare, &first, 1))
        return bare;
    name_variable(buffer, "all", bare);
    return buffer;
}

NOINLINE static void configure_output(int32_t index) {
    char names[3][OUTPUT_VARIABLE_BYTES];
    OutputState *output = &output_parts[index].state;
    const int is_dimmable =
        index < FIRST_NAMED ? IS_MAIN_DIMMABLE : OUTPUTS_ARE_DIMMABLE * !is_entity_output(index);
    if (is_dimmable)
        output->wish.brightness = number_setting("CONFIG_BRIGHTNESS_PCT", 100, 100);
    if (is_entity_output(index))
        configure_entity(&output_parts[index], output_names[index]);
    const char *initial = variable_of_output(index, "CONFIG_INITIAL", names[0]);
    const char *restore = variable_of_output(index, "CONFIG_RESTORE", names[1]);
    if (is_cover_output(index)) // no setting can start the motor
        initial = restore = "NO_SETTING";
    char first;
    const char *max_on_s = variable_of_output(index, "CONFIG_MAX_ON_S", names[2]);
    if (!variable(max_on_s, &first, 1)) // a bare limit leaves no output out
        max_on_s = "CONFIG_MAX_ON_S";
    read_output_settings(output, is_dimmable, initial, restore, max_on_s);
}

static void check_named_features(void) {
    for (uint32_t i = FIRST_NAMED_FEATURE; i < FEATURE_COUNT; i++) {
        if (owner_of_feature(i))
            continue;
        out_length = 0;
        put(feature_names[i]);
        put(" in OUTPUT_FEATURES must be an output's name with _speed_pct, _preset, _color or _effect");
        refuse_setting();
    }
}

// The driver has its own k32_init, so the first tick or request starts the outputs.
static void start_output(void) {
    if (first_part)
        return;
    for (int32_t i = 0; i < OUTPUT_PARTS; i++)
        configure_output(i);
    check_named_features();
    for (int32_t i = 0; i < OUTPUT_PARTS; i++)
        if (is_misconfigured)
            set_part(i, 0);
        else
            start_part(&output_parts[i], text_from(i < FIRST_NAMED ? "" : output_names[i]));
    if (is_misconfigured)
        k32_exit(1);
    if (HAS_FEATURES) {
        output_features.main = FIRST_NAMED ? output_parts : 0;
        restore_features();
    }
    if (ENTITY_PARTS > 0)
        start_entities();
    tick_outputs();
}

#endif
