#include "runtime/cli/commands/store_tier_commands.hpp"

#include <CLI/CLI.hpp>
#include <filesystem>

#include "actors/broker/store/tier/tier_rebuild.hpp"
#include "config/config_reader.hpp"
#include "messages/metadata_log.hpp"
#include "runtime/cli/file_change.hpp"
#include "runtime/format/json_line.hpp"
#include "runtime/format/printable.hpp"
#include "runtime/format/table.hpp"
#include "runtime/storage/file_directory.hpp"
#include "runtime/system/actor_system.hpp"
#include "runtime/tier/open_tier.hpp"

namespace cafmq::program {

namespace {

struct rebuild_options : tier_options {
  std::string directory;
  std::string catalog;
  std::vector<std::string> lineages;
  bool only_lists = false;
  bool json = false;
  plan_flags flags;
};

template <class T>
T tier_result(caf::expected<T>&& outcome) {
  if (!outcome)
    throw command_failed(code_of(outcome.error()) == errc::config_invalid ? exit_code::wrong_use
                                                                          : exit_code::failed,
                         printable_line(sentence(outcome.error())));
  if constexpr (!std::is_void_v<T>) return std::move(*outcome);
}

broker_config tiered_broker(const tier_options& options) {
  const auto& file = options.config_file;
  return usable(file.empty() ? override_settings(standalone_settings(), options.overrides)
                             : read_settings(read_file(file), file, options.overrides))
    .broker;
}

std::string catalog_line(const saved_catalog& saved) {
  return json_line{}
    .text("catalog", saved.name)
    .texts("lineages", saved.catalog.lineages)
    .number("written", saved.catalog.time)
    .number("objects", saved.catalog.objects())
    .number("bytes", saved.catalog.bytes())
    .str();
}

std::string catalogs_text(const std::vector<saved_catalog>& all) {
  text_table table{{"catalog", "lineages", "written", "objects", "size"}};
  for (const auto& [name, catalog, metadata] : all)
    table.add({name.empty() ? "none" : printable_line(name),
               printable_line(delete_grant_text(catalog.lineages)), readable_time(catalog.time),
               grouped(catalog.objects()), readable_bytes(catalog.bytes())});
  return table.render();
}

std::shared_ptr<threaded_object_store> named_tier(const broker_config& broker) {
  auto tier = tier_result(open_tier(broker, tier_use::inspect));
  if (!tier)
    throw command_failed(
      exit_code::wrong_use,
      "name the tier with --config FILE, or with --set tieredStoreFilePath=LOCATION");
  return tier;
}

[[noreturn]] void fail_without_catalog(const broker_config& broker) {
  throw command_failed(exit_code::not_found, "the tier has no such catalog of "
                                               + broker.broker_cluster_name + "/"
                                               + broker.broker_name + ", or it is corrupt");
}

void print_remark(const std::string& text) {
  std::fprintf(stderr, "cafmq: %s\n", printable_line(text).c_str());
}

/// What a rebuild begins with if the tier has no intact catalog.
saved_catalog without_catalog(object_store& tier, const rebuild_options& options,
                              const broker_config& broker) {
  saved_catalog none;
  auto& lineages = none.catalog.lineages = lineages_in(tier_result(list_objects(tier, {})));
  std::string all;
  for (const auto& one : lineages)
    all += " --lineage " + one;
  if (!options.lineages.empty())
    std::erase_if(lineages,
                  [&](const auto& one) { return std::ranges::count(options.lineages, one) == 0; });
  if (lineages.empty()) fail_without_catalog(broker);
  if (options.lineages.empty() && lineages.size() > 1)
    throw command_failed(exit_code::wrong_use,
                         "the tier has no intact catalog, and several stores have written to it; "
                         "choose this store and its predecessors among"
                           + all);
  return none;
}

checked_tier findings_in(const tier_report& report) {
  checked_tier result{report.objects, report.messages};
  for (const auto& note : report.notes)
    result.findings.push_back({finding::severity::note, printable_line(note)});
  for (const auto& problem : report.problems)
    result.findings.push_back({finding::severity::fault, printable_line(problem)});
  return result;
}

std::string corrupt_catalog_text(const std::string& name) {
  return "object " + name + " is corrupt, or of a later release, and is passed over";
}

exit_code print_catalogs(const rebuild_options& options) {
  const auto broker = tiered_broker(options);
  const auto catalogs = tier_result(list_catalogs(*named_tier(broker), options.catalog));
  for (const auto& name : catalogs.corrupt)
    print_remark(corrupt_catalog_text(name));
  if (catalogs.intact.empty()) fail_without_catalog(broker);
  if (!options.json) print(catalogs_text(catalogs.intact));
  for (const auto& one : catalogs.intact)
    if (options.json) print(catalog_line(one) + "\n");
  return exit_code::ok;
}

change_result apply_rebuild(const saved_catalog& saved, const std::string& path,
                            const store_config& config) {
  file_directory directory{path};
  if (const auto made = rebuild_store(directory, config, saved, system_wall_clock()()); !made)
    return interrupted_change({errc::io_error, printable_line(sentence(made.error())) + "; empty "
                                                 + path + " before you try again"});
  return {.text = catalogs_text({saved}) + path
                  + " is rebuilt. It lacks users, and the messages that were not uploaded: the "
                    "newest, pending and compacted ones\n",
          .json_lines = {catalog_line(saved)}};
}

planned_change plan_rebuild(const rebuild_options& options) {
  const auto& path = options.directory;
  const auto broker = tiered_broker(options);
  const auto tier = named_tier(broker);
  if (std::error_code absent;
      std::ranges::any_of(std::filesystem::directory_iterator{path, absent},
                          [](const auto& one) { return one.path().filename() != "lost+found"; }))
    throw command_failed(exit_code::failed, path + " is not empty");
  change_plan plan{.summary = "rebuild " + path + " from the tier"};
  auto catalogs = tier_result(list_catalogs(*tier, options.catalog));
  for (const auto& name : catalogs.corrupt)
    plan.warnings.push_back(corrupt_catalog_text(name));
  auto& found = catalogs.intact;
  if (found.empty() && !options.catalog.empty()) fail_without_catalog(broker);
  if (found.empty() || !options.lineages.empty()) {
    found = {without_catalog(*tier, options, broker)};
    plan.warnings.emplace_back(
      "all objects are read; groups, offsets and the settings of topics are lost");
    plan.is_dangerous = true;
  }
  if (std::ranges::count_if(found, [](const auto& one) { return one.catalog.objects() > 0; }) > 1)
    throw command_failed(
      exit_code::wrong_use,
      "several stores have written to this tier; see them with --list, and choose with --catalog");
  auto& saved = found.front();
  for (auto& remark : tier_result(add_later_uploads(*tier, saved, system_wall_clock()())))
    plan.warnings.push_back(std::move(remark));
  plan.steps.push_back(
    {.subject = "store " + path,
     .broker = broker.broker_name,
     .after = saved.name.empty() ? "no catalog" : "catalog " + saved.name,
     .effect = grouped(saved.catalog.objects()) + " objects, "
               + readable_bytes(saved.catalog.bytes())
               + "; without users, and without messages that were not uploaded"});
  plan.json_lines = {catalog_line(saved)};
  return {std::move(plan), [path, config = broker.store, chosen = std::move(saved)] {
            return apply_rebuild(chosen, path, config);
          }};
}

exit_code rebuild(const rebuild_options& options) {
  if (options.only_lists) return print_catalogs(options);
  return run_file_change(options.flags, options.json, [&] { return plan_rebuild(options); });
}

} // namespace

checked_tier check_tier_of(const std::string& directory, const tier_options& options) {
  const auto broker = tiered_broker(options);
  file_directory store{directory};
  const auto catalogs =
    "consumequeue/" + std::string{metadata_topic} + "/" + std::to_string(catalog_queue_id.value);
  if (tier_result(store.files(catalogs)).empty()) return {};
  const auto tier = tier_result(open_tier(broker, tier_use::inspect));
  if (!tier)
    return {.findings = {{finding::severity::note,
                          "the store's tier is not checked; name it with --config FILE"}}};
  return findings_in(
    tier_result(verify_tier(*tier, tier_result(stored_catalog(store, broker.store)))));
}

checked_tier check_live_tier(const tier_options& options, const std::string& catalog) {
  const auto broker = tiered_broker(options);
  const auto tier = named_tier(broker);
  const auto found = tier_result(list_catalogs(*tier, catalog)).intact;
  if (found.empty())
    return {.findings = {{finding::severity::fault,
                          "the location has no intact catalog "
                            + (catalog.empty() ? "" : printable_line(catalog) + " ") + "of "
                            + broker.broker_cluster_name + "/" + broker.broker_name
                            + "; check the location, or run cafmq doctor"}}};
  if (found.size() > 1) {
    std::string all;
    for (const auto& one : found)
      all += " " + one.catalog.lineages.back();
    throw command_failed(exit_code::wrong_use,
                         "several stores have written to this tier; see them with store rebuild "
                         "--list, and choose with --catalog among"
                           + printable_line(all));
  }
  auto result = findings_in(tier_result(verify_tier(*tier, found.front().catalog)));
  result.findings.push_back({finding::severity::note,
                             "checked by " + printable_line(found.front().name)
                               + "; cafmq doctor says whether this is the tier of a broker's log"});
  return result;
}

void add_tier_options(CLI::App& command, tier_options& options) {
  command
    .add_option("--config", options.config_file,
                "The broker's configuration file, which names its tier")
    ->type_name("FILE");
  command
    .add_option("--set", options.overrides,
                "Override a key, such as tieredStoreFilePath or brokerName")
    ->type_name("KEY=VALUE")
    ->take_all()
    ->allow_extra_args(false);
}

void add_rebuild_command(CLI::App& store, action& chosen) {
  const auto options = std::make_shared<rebuild_options>();
  auto* command = store.add_subcommand(
    "rebuild", "Make a new store from a broker's tier, after all its disks were lost");
  command->add_option("DIR", options->directory, "An empty directory")->required();
  add_tier_options(*command, *options);
  command->add_flag("--list", options->only_lists, "Show the catalogs, and change nothing");
  command
    ->add_option("--catalog", options->catalog,
                 "The catalog to begin with, or its lineage; default: the newest intact one")
    ->type_name("NAME");
  command
    ->add_option("--lineage", options->lineages,
                 "Use no catalog, but the objects in this folder of the tier; repeatable")
    ->type_name("NAME")
    ->take_all()
    ->allow_extra_args(false)
    ->excludes("--catalog");
  command->add_flag("--json", options->json,
                    "JSON for scripts: catalog, lineages, written, objects, bytes");
  add_plan_flags(*command, options->flags);
  command->footer(
    "It changes nothing in the tier, and downloads only the objects that were uploaded "
    "after the catalog.\nExits with 3 if there is neither a catalog nor an object.");
  command->callback([&chosen, options] { chosen = [options] { return rebuild(*options); }; });
}

} // namespace cafmq::program
