// deployments/scale: reads and changes the number of replicas through an autoscaling/v1 Scale.
#include "workload_handlers.hpp"

#include "kube32/api/printers.hpp"
#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/verbs/patch.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::api {

namespace {

Value scale_of(const Value &deployment) {
    const Value &metadata = deployment["metadata"];
    return make_json(
        "{kind:'Scale',apiVersion:'autoscaling/v1',metadata:{name:$,namespace:$,uid:$,"
        "resourceVersion:$,creationTimestamp:?},spec:{replicas:?},status:{replicas:$,selector:?}}",
        metadata["name"], metadata["namespace"], metadata["uid"], metadata["resourceVersion"],
        metadata["creationTimestamp"], deployment.at("spec.replicas"),
        deployment.at("status.replicas").integer(), selector_text(deployment.at("spec.selector")));
}

Failure write_scale(Call &call, Value &deployment) {
    Value current, scale;
    K32_TRY(call.read_dry_run());
    if (call.verb == "update") {
        K32_TRY(decode_body(call, "Scale", "autoscaling/v1", scale));
    } else if (call.media_type() == apply_patch_type) {
        return server_side_apply(call, deployment);
    }
    K32_TRY(call.existing(current));
    if (!scale) {
        scale = scale_of(current);
        if (Failure failure = patch_with_body(call, scale)) {
            return failure.code() == 415 ? unsupported_media(text::custom::strategic_patch)
                                         : std::move(failure);
        }
        K32_TRY(bodies::check_metadata(scale));
        K32_TRY(check_fields("Scale", scale, call.q("fieldValidation"), call.warnings));
    }
    const int64_t wanted = scale.at("spec.replicas").integer();
    if (wanted < 0) {
        return invalid("Scale.autoscaling", call.name,
                       cause("spec.replicas", "FieldValueInvalid",
                             cat("Invalid value: ", wanted, ": ", text::validation::not_negative)));
    }
    deployment = current;
    for (const std::string_view field : WordList("resourceVersion uid name namespace")) {
        if (const Value &value = scale["metadata"][field]) {
            deployment.edit("metadata").set(field, value);
        }
    }
    deployment.set_at("spec.replicas", wanted);
    return writes::replace(call, current, deployment);
}

// Replaces the columns of a Deployment.
void set_scale_columns(Value &table, const Value &scale) {
    const char *const form = "{name:$,type:$,format:$,description:$,priority:0}";
    Value &columns = table.set("columnDefinitions", Value::array());
    Value &cells = table.edit("rows").edit_item(0)->set("cells", make_json("[$]", name_of(scale)));
    columns.push(make_json(form, "Name", "string", "name",
                           "Name must be unique within a namespace. Is required when creating resources."));
    static constexpr const char *shown[][3] = {{"Desired", "integer", "spec.replicas"},
                                               {"Available", "integer", "status.replicas"},
                                               {"Age", "date", "metadata.creationTimestamp"}};
    for (const auto &[name, type, path] : shown) {
        columns.push(make_json(form, name, type, "",
                               cat("Custom resource definition column (in JSONPath format): .", path)));
        const std::optional<int64_t> age_ms = millis_since(scale.str(path));
        cells.push(age_ms ? Value(human_duration(*age_ms / 1000)) : scale.at(path));
    }
}

} // namespace

Answer deployment_scale(Call &call) {
    Value deployment;
    K32_TRY(call.verb == "get" ? call.existing(deployment) : write_scale(call, deployment));
    const Value scale = scale_of(deployment);
    Answer shown = answer(call, 200, scale);
    if (shown.body.is("kind", "Table")) {
        set_scale_columns(shown.body, scale);
    }
    return shown;
}

} // namespace kube32::api
