//! Reads what a merge, a repair or a reply starts from.

use crate::actors::services::Services;
use crate::client::merge::in_repository;
use crate::domain::ending::EndedBy;
use crate::domain::isolation::Isolation;
use crate::domain::merge::{Candidate, MergeRequest, Verdict, Work};
use crate::domain::settings::TaskSettings;
use crate::domain::stored_text::SPAWN_ERROR;
use crate::domain::words::short_id;
use crate::domain::work::facts::Location;
use crate::domain::work::ids::{CommitId, TaskId};
use crate::execution::LaunchFailure;
use crate::launch::failure;
use crate::launch::merge_check::MergeCheck;
use crate::off_thread::off_thread;
use crate::store::ops::{
    StoredResult, description_of, find_task, foundations, has_open_reply, pending_merges,
    settings_of, stored_results, worktrees_of,
};
use crate::worktree::{BuildsOn, Foundation, Repository, Search, Session, Sought, WorktreeError};

pub(super) async fn result_of(services: &Services, tree_id: &str) -> Option<StoredResult> {
    services.read(|| stored_results(Some(vec![tree_id.into()]))).await.pop()
}

async fn foundations_of(services: &Services, task_id: &str) -> Vec<Foundation> {
    let mut found = Vec::new();
    for tree_id in services.read(|| foundations(task_id.into())).await.1 {
        found.extend(result_of(services, &tree_id).await.map(
            |StoredResult { work, task, is_discarded, .. }| {
                let needs_attention = !task.has_ended() || !task.turn_outcome().is_good();
                Foundation { work, is_discarded, needs_attention }
            },
        ));
    }
    found
}

/// The earlier work of a reply's session.
pub(in crate::actors::executor) async fn session(
    services: &Services,
    settings: &TaskSettings,
) -> Option<Session> {
    let StoredResult { work, base_branch, is_discarded, .. } =
        result_of(services, settings.reply_to()?).await?;
    Some(Session {
        foundations: foundations_of(services, &work.task_id).await,
        is_repair: settings.options.repair.is_some(),
        is_discarded,
        base_branch,
        work,
    })
}

/// Cancels a repair before it is paid for, if its work was taken meanwhile, or another repair has brought it back.
pub(in crate::actors::executor) async fn check_needed(
    session: Option<&Session>,
    checkout: &str,
) -> Result<(), LaunchFailure> {
    let Some(session) = session.filter(|session| session.is_repair) else { return Ok(()) };
    let Session { work, base_branch, .. } = session.clone();
    let builds_on =
        if session.foundations.is_empty() { BuildsOn::Base } else { BuildsOn::OtherBranch };
    let locate = move |it: &Repository| {
        let sought = Sought { work, builds_on, search: Search::Always };
        Ok(it.locate(&it.target(&base_branch)?, &[sought])?.pop().unwrap_or_default())
    };
    match in_repository(checkout, locate).await {
        Ok(facts)
            if facts.location == Location::BaseBranch
                || facts.location == Location::MergedBranch && facts.has_branch =>
        {
            Err(LaunchFailure::Stopped(EndedBy::Cancel))
        }
        Ok(_) => Ok(()),
        // It may be taken. The attempt fails before its agent starts, and is retried.
        Err(error) => {
            Err(failure(SPAWN_ERROR, &format!("cannot read the repository: {error}")).into())
        }
    }
}

/// Leaves a task with the option `merge` to a worker that has its submitter's repository.
pub(in crate::actors::executor) async fn check_repository(
    settings: &TaskSettings,
    checkout: &str,
) -> Result<(), LaunchFailure> {
    let options = &settings.options;
    let wanted =
        options.merge_repository.filter(|_| options.merge && settings.reply_to().is_none());
    if wanted.is_none() || in_repository(checkout, Repository::identity).await.ok() == wanted {
        return Ok(());
    }
    Err(LaunchFailure::NotHere(format!(
        "a merge needs the repository that the task was submitted from, and {checkout} is another one here; \
         start a worker on that host, or edit the task with --no-merge"
    )))
}

/// Builds the commit that a merge proposes, and finds its checks. `path` is where git is looked up.
pub(in crate::actors::executor) async fn plan(
    services: &Services,
    mut request: MergeRequest,
    settings: &mut TaskSettings,
    path: Option<String>,
) -> Result<(Candidate, Vec<MergeCheck>), LaunchFailure> {
    let gone = |why: &str| LaunchFailure::Final(format!("{} {why}", request.name));
    let tree = services.read(|| worktrees_of(vec![request.task.clone()])).await.pop();
    let tree = tree.ok_or_else(|| gone("was removed"))?;
    let StoredResult { work: latest, is_discarded, .. } =
        result_of(services, &tree.tree_id).await.ok_or_else(|| gone("was removed"))?;
    // A discard may have come between the request and its turn.
    request.is_restored |= is_discarded;
    let is_latest = *latest.task_id == request.task;
    let is_idle = is_latest && !services.read(|| has_open_reply(tree.tree_id.clone())).await;
    if request.is_revert && !is_idle {
        return Err(gone("has got a reply meanwhile"));
    }
    let merged_tip = latest.merged_tip.filter(|_| is_latest);
    let mut work = Work {
        task_id: TaskId::new(tree.task_id),
        base: CommitId::new(tree.base),
        head: CommitId::new(tree.head),
        merged_tip,
        ..latest
    };
    let mut foundations = foundations_of(services, &work.task_id).await;
    for work in foundations.iter_mut().map(|it| &mut it.work).chain([&mut work]) {
        let merged = work.earlier.iter().rfind(|it| it.merged_tip.is_some()).map(|it| &it.task_id);
        work.description = services
            .read(|| description_of(work.task_id.to_string(), merged.map(ToString::to_string)))
            .await;
    }
    let companions = companions_of(services, &request).await;
    let checkout = tree.repository.clone();
    let squashes = settings.options.squash;
    let build = move || {
        let repository = Repository::open(&checkout, path.as_deref())?;
        // Commits after the task's own are the user's, and count when they ask.
        let work =
            if request.accepted.is_some() && is_idle { repository.extended(&work)? } else { work };
        repository.candidate(request, work, &foundations, &companions, squashes)
    };
    let built = off_thread(build).await.map_err(WorktreeError::from);
    let mut candidate = built.flatten().map_err(|error| failure(SPAWN_ERROR, &error))?;
    if candidate.request.accepted.is_none()
        && !candidate.request.is_rebuild
        && let Some(id) = merged_original(services, &candidate).await
    {
        let id = short_id(&id);
        let why = format!(
            "it is a retry of task {id}, which is merged; unless you want both, run `leasehold discard {id}` first"
        );
        candidate.verdict = Some(Verdict::Refused(why));
    }
    let checks = match candidate.verdict {
        None => checks(services, &mut candidate, settings, &tree.repository).await,
        Some(_) => Vec::new(),
    };
    // The runner has it among `checks`.
    settings.contract = None;
    Ok((candidate, checks))
}

/// Finds the other results of the branch that wait to be discarded like this one, or to be restored.
///
/// Results can need each other, so all of them change in one edit. Their own tasks still run, and deal with their branches.
async fn companions_of(services: &Services, request: &MergeRequest) -> Vec<Work> {
    if !request.is_revert && !request.is_restored {
        return Vec::new();
    }
    let pending = services.read(pending_merges).await.into_iter().filter_map(|merge| merge.request);
    let is_alike = |other: &MergeRequest| {
        other.limit == request.limit
            && other.task != request.task
            && [other.is_revert, other.is_restored]
                == [request.is_revert, request.is_restored && !request.is_revert]
    };
    let task_ids = Vec::from_iter(pending.filter(is_alike).map(|other| other.task));
    let trees = services.read(|| worktrees_of(task_ids.clone())).await;
    let tree_ids = Vec::from_iter(trees.into_iter().map(|tree| tree.tree_id));
    let mut companions = Vec::new();
    for result in services.read(|| stored_results(Some(tree_ids.clone()))).await {
        if !services.read(|| has_open_reply(result.tree.tree_id.clone())).await {
            companions.push(result.work);
        }
    }
    companions
}

/// Finds an earlier try of the same task in the merged branch, unless this one is there too.
async fn merged_original(services: &Services, candidate: &Candidate) -> Option<String> {
    let held = services.read(|| worktrees_of(candidate.held_before.clone())).await;
    let mut id = candidate.work.tree_id.to_string();
    while held.iter().all(|tree| tree.tree_id != id) {
        id = services.read(|| find_task(id.clone())).await?.chain_parent_id?;
    }
    Some(id).filter(|id| **id != *candidate.work.tree_id)
}

/// The distinct checks of the tasks that a candidate holds.
async fn checks(
    services: &Services,
    candidate: &mut Candidate,
    own: &mut TaskSettings,
    repository: &str,
) -> Vec<MergeCheck> {
    // Each with the erased variables that it lacks.
    let mut checks: Vec<(MergeCheck, Vec<String>)> = Vec::new();
    let mut has_isolated_work = false;
    let mut held = Vec::new();
    let mut stored = services.read(|| settings_of(candidate.held.clone())).await;
    for id in &candidate.held {
        held.push((id, stored.remove(id).and_then(|stored| stored.settings.ok())));
    }
    // A check without a setup needs the dependencies that other tasks add.
    let others = held.iter().filter(|(id, _)| !candidate.unchecked.contains(id));
    let others = others.filter_map(|(_, settings)| settings.as_ref());
    let mut others = others.filter(|it| it.cwd == own.cwd && it.check_line().is_some()).rev();
    let setup =
        own.setup().or_else(|| others.find_map(TaskSettings::setup)).map(<[String]>::to_vec);
    // Every check runs the tests of all tasks, and so needs what any of those may see.
    let mut exposed = own.options.exposed();
    held.iter().flat_map(|(_, settings)| settings).for_each(|it| exposed.add(it.options.exposed()));
    // The code of a client's reply stays in the merged branch, so its bound holds for later merges too. A merge that somebody
    // has asked for was authorized then.
    let bounds = held.iter().flat_map(|(_, settings)| settings).chain([&*own]);
    let min_isolation = bounds.filter_map(|it| it.options.min_isolation).max();
    let min_isolation = min_isolation.filter(|_| candidate.request.accepted.is_none());
    for (id, settings) in held {
        has_isolated_work |= settings.as_ref().is_some_and(|it| it.isolation() != Isolation::Off);
        if candidate.unchecked.contains(id) {
            continue;
        }
        let Some(mut settings) = settings else {
            candidate
                .doubts
                .push(format!("the check of task {} is not in this store", short_id(id)));
            continue;
        };
        // A client's agent must not get its code run outside the sandbox by the checks of others.
        own.permitted &=
            settings.permitted || !settings.is_confined() || candidate.request.accepted.is_some();
        let request = &candidate.request;
        if request.has_new_check && *id == request.task {
            settings.contract.clone_from(&own.contract);
        }
        if let Some(tree) = &mut settings.worktree
            && (*id == request.task || tree.setup.is_none() && settings.cwd == own.cwd)
        {
            tree.setup.clone_from(&setup);
        }
        candidate.is_of_agent |= *id == request.task && settings.agent.is_some();
        candidate.is_unreviewed |= *id == request.task
            && settings.access().is_some()
            && (request.accepted.is_none() || request.repairs > 0);
        let owner = settings.name.clone().unwrap_or_else(|| short_id(id));
        let Some(mut check) =
            MergeCheck::of(&settings, repository, owner, candidate.held_before.contains(id))
        else {
            continue;
        };
        check.task_ids.push(id.clone());
        check.place.exposed.clone_from(&exposed);
        for (name, value) in settings.kept_variables().filter(|_| *id != request.task) {
            if own.env.get(name) != Some(value) {
                check.place.env.insert(name.clone(), value.clone());
            }
        }
        let is_erased = |name: &&String| {
            *id != candidate.request.task
                && !check.place.env.contains_key(*name)
                && own
                    .env
                    .get(*name)
                    .is_none_or(|value| settings.was_given(name, value) == Some(false))
        };
        let erased: Vec<String> = settings.env.keys().filter(is_erased).cloned().collect();
        match checks.iter_mut().find(|(known, _)| known.is_same(&check)) {
            Some((known, lacks)) => {
                known.has_passed |= check.has_passed;
                known.task_ids.push(id.clone());
                known.check.timeout = known.check.timeout.max(check.check.timeout);
                lacks.retain(|name| erased.contains(name));
            }
            None => checks.push((check, erased)),
        }
    }
    // Every check runs the code of all tasks.
    for (check, _) in checks.iter_mut().filter(|_| has_isolated_work) {
        check.place.rules.isolate.get_or_insert(Isolation::Files);
    }
    let is_permitted = own.permitted && services.config.launch.run_permitted;
    for (check @ MergeCheck { owner, .. }, erased) in &checks {
        if let Some(program) =
            check.programs().find(|it| !is_permitted && !services.offer.allows(it, None))
        {
            let why = format!(
                "the check of {owner} needs {program:?}, which is not on the worker's allow-list"
            );
            candidate.verdict = Some(Verdict::Refused(why));
            return Vec::new();
        }
        if min_isolation.is_some_and(|level| check.weakest_isolation() < level)
            && !check.programs().all(|it| services.offer.allows(it, None))
        {
            let why = format!(
                "the check of {owner} is not isolated enough for the code of a client's reply, so it is merged only on request"
            );
            candidate.verdict = Some(Verdict::Refused(why));
            return Vec::new();
        }
        let names = erased.join(", ");
        let doubt =
            format!("the check of {owner} lacks its erased value of {names} (--env gives it)");
        candidate.doubts.extend((!erased.is_empty()).then_some(doubt));
    }
    checks.into_iter().map(|(check, _)| check).collect()
}
