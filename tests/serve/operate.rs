//! The dashboard operates the queue: batches, bulk actions, pauses, search, dependencies and new tasks.

use leasehold::client::NewBatch;
use leasehold::internal::domain::allow::AllowList;
use leasehold::types::Parameters;
use leasehold::{Config, NewTask, Queue};
use testkit::bench::{Bench, on_engines, on_sqlite};
use testkit::places::wait;

use crate::serve::client::{Answer, Server};

const FORM: &str = "content-type: application/x-www-form-urlencoded\r\n";

fn queue(bench: &Bench) -> Queue {
    let config = Config { allow_commands: AllowList::parse("sh,python"), ..Config::default() };
    Queue::open_with(&bench.place.url, config).unwrap()
}

fn script(name: &str, line: &str) -> NewTask {
    NewTask::command("sh").args(["-c", line]).name(name)
}

fn batch(queue: &Queue, template: NewTask, count: u32) -> String {
    let parameters = Parameters::list("n", (1..=count).map(|n| format!("<v{n}>"))).unwrap();
    wait(queue.submit_batch(NewBatch::new(template, parameters))).unwrap()
}

fn sweep() -> NewTask {
    NewTask::command("python").args(["train.py", "{n}"]).name("sweep")
}

/// Ends tasks without a worker.
fn end(bench: &Bench, names: &str, status: &str) {
    bench.place.raw().run(&format!(
        "UPDATE schedule_runs SET status = '{status}' WHERE id IN (SELECT task_id FROM leasehold_tasks WHERE name IN ({names}))"
    ));
}

fn encoded(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect()
}

fn post_with(server: &Server, headers: &str, path: &str, fields: &[(&str, &str)]) -> Answer {
    let fields: Vec<String> =
        fields.iter().map(|(name, value)| format!("{name}={}", encoded(value))).collect();
    server.ask_with("POST", path, &format!("{FORM}{headers}"), &fields.join("&"))
}

fn bearer(server: &Server, scope: &str) -> String {
    format!("authorization: Bearer {}\r\n", server.token(scope))
}

fn post(server: &Server, path: &str, fields: &[(&str, &str)]) -> Answer {
    post_with(server, &bearer(server, "operate"), path, fields)
}

#[track_caller]
fn page(server: &Server, path: &str) -> String {
    let answer = server.ask("GET", path, "");
    assert_eq!(answer.status, 200, "{path}: {answer:?}");
    answer.body
}

#[track_caller]
fn assert_has(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(page.contains(text), "{page}\nlacks {text}");
    }
}

/// Each text between `start` and the next quote.
fn values<'a>(page: &'a str, start: &str) -> Vec<&'a str> {
    page.split(start).skip(1).map(|rest| rest.split('"').next().unwrap()).collect()
}

fn count(bench: &Bench, status: &str) -> usize {
    bench.statuses().get(status).copied().unwrap_or(0)
}

#[test]
fn a_batch_has_a_page_and_is_retried_cancelled_and_removed_there() {
    on_engines(|bench| {
        let queue = queue(bench);
        let id = batch(&queue, sweep(), 60);
        wait(queue.submit(script("unrelated", "true"))).unwrap();
        end(bench, "'sweep.1', 'sweep.2'", "completed");
        end(bench, "'sweep.3', 'sweep.57'", "failed");
        let server = Server::start(bench, &["--no-worker"]);
        let url = format!("/batches/{id}");
        for path in ["/batches/sweep", "/tasks/sweep", "/tasks?find=sweep", &format!("/tasks/{id}")]
        {
            assert_eq!(server.ask("GET", path, "").header("location"), Some(&*url), "{path}");
        }
        let first = page(&server, &url);
        assert_has(&first, &["4/60 · 2 failed", "train.py", "&lt;v50&gt;", "after=50"]);
        assert!(!first.contains("v51") && !first.contains("<v1>"));
        let names = |query: &str| {
            let page = page(&server, &format!("{url}?{query}"));
            values(&page, "aria-label=\"Select ").join(" ")
        };
        assert_eq!(names("status=failed"), "sweep.3 sweep.57");
        assert_eq!(names("status=waiting&after=56"), "sweep.58 sweep.59 sweep.60");
        assert_eq!(server.ask("GET", &format!("{url}?status=odd"), "").status, 400);
        let task = wait(queue.find("sweep.3")).unwrap().id;
        assert_has(&page(&server, &format!("/tasks/{task}")), &[&url, "n = &lt;v3&gt;"]);
        assert_has(&page(&server, "/batches"), &[&url, "4/60"]);
        let now = page(&server, "/");
        assert_has(&now, &[&url, "57 waiting", "unrelated"]);
        assert!(!now.contains("sweep.3"), "{now}");

        let whole = |verb, confirmed| {
            let fields = [
                ("batch", &*id),
                ("all", "1"),
                ("verb", verb),
                ("ask", "1"),
                ("confirmed", confirmed),
            ];
            post(&server, "/bulk", &fields).body
        };
        assert_has(&whole("retry", ""), &["Retry 2 tasks?"]);
        assert_has(&whole("retry", "1"), &["Retried 2 tasks"]);
        assert_has(&page(&server, "/report"), &[&url, "2 completed, 58 waiting"]);
        assert_has(&whole("cancel", ""), &["Cancel 58 tasks?"]);
        assert_eq!(count(bench, "queued"), 59);
        assert_has(&whole("cancel", "1"), &["Cancelled 58 tasks"]);
        assert_has(&whole("remove", ""), &["Remove 62 tasks?"]);
        assert_has(&whole("remove", "1"), &["Removed 62 tasks"]);
        assert_eq!((bench.runs().len(), count(bench, "queued")), (1, 1));
    });
}

#[test]
fn a_bulk_action_touches_only_the_selection_and_explains_the_rest() {
    on_engines(|bench| {
        let queue = queue(bench);
        let submit = |task| wait(queue.submit(task)).unwrap();
        let ids = ["good", "bad", "waits"].map(|name| submit(script(name, "true")));
        let secret = submit(script("secret", "true").env("A", "b"));
        end(bench, "'good'", "completed");
        end(bench, "'bad'", "failed");
        let server = Server::start(bench, &["--no-worker"]);
        server.ask("POST", &format!("/api/v1/tasks/{secret}/cancel"), "").with(200);
        let bulk = |fields: &[(&str, &str)]| post(&server, "/bulk", fields).body;
        let before = bench.statuses();
        for verb in ["retry", "cancel", "remove"] {
            let fields =
                [("verb", verb), ("confirmed", "1"), ("shown", &ids[1]), ("shown", &ids[2])];
            assert_has(&bulk(&fields), &["No tasks selected"]);
            let fields = [("verb", verb), ("confirmed", "1"), ("all", "1"), ("status", "odd")];
            assert_eq!(post(&server, "/bulk", &fields).status, 400);
        }
        assert_eq!(bench.statuses(), before);

        let retry =
            [("verb", "retry"), ("id", &ids[1]), ("id", &ids[2]), ("id", &secret), ("id", "x")];
        assert_has(
            &bulk(&retry),
            &[
                "Retried 1 task",
                "still waiting or running",
                "were erased (A)",
                "1 task had already been removed",
            ],
        );
        assert_has(&bulk(&retry), &["Retried 0 tasks", "already retried"]);
        let before = bench.statuses();
        assert_has(
            &bulk(&[("verb", "retry"), ("all", "1"), ("ask", "1")]),
            &["Retry 1 task?", "already completed"],
        );
        assert_has(
            &bulk(&[("verb", "retry"), ("id", &ids[0]), ("ask", "1")]),
            &["Retry 1 task?", "finished work"],
        );
        assert_eq!(bench.statuses(), before);
        assert_has(
            &bulk(&[("verb", "retry"), ("all", "1")]),
            &["Retried 0 tasks", "already completed"],
        );

        let question = bulk(&[("verb", "cancel"), ("all", "1")]);
        assert_has(&question, &["Cancel 2 tasks?", "already ended (completed)"]);
        let late = submit(script("late", "true"));
        let mut fields = vec![("verb", "cancel"), ("confirmed", "1")];
        fields.extend(values(&question, "name=\"id\" value=\"").into_iter().map(|id| ("id", id)));
        assert_has(&bulk(&fields), &["Cancelled 2 tasks"]);
        assert_eq!(bench.run(&late).status, "queued");

        let fields = [
            ("verb", "remove"),
            ("confirmed", "1"),
            ("page", "1"),
            ("shown", &ids[0]),
            ("shown", &late),
        ];
        assert_has(&bulk(&fields), &["Removed 1 task", "still waiting or running"]);
        assert!(wait(queue.task(&ids[0])).unwrap_err().is_not_found());
    });
}

#[test]
fn forms_need_the_scope_and_the_origin_and_readers_see_no_buttons() {
    on_sqlite(|bench| {
        let queue = queue(bench);
        let id = batch(&queue, sweep(), 2);
        let server = Server::start(bench, &["--no-worker"]);
        let signed_in = server.ask_with("GET", &format!("/sign-in/{}", server.link), "", "");
        let cookie = signed_in.header("set-cookie").unwrap().split(';').next().unwrap();
        let cookie = format!("cookie: {cookie}\r\n");
        let own = format!("{cookie}origin: http://{}\r\n", server.address);
        let paused = post_with(&server, &own, "/pause", &[("reason", "<new> model")]);
        assert_eq!(paused.header("location"), Some("/"));
        assert_has(&page(&server, "/"), &["Paused: the whole queue", "&lt;new&gt; model"]);

        let fields = [
            ("verb", "cancel"),
            ("all", "1"),
            ("confirmed", "1"),
            ("scope", "queue"),
            ("command", "true"),
        ];
        for path in ["/bulk", "/pause", "/resume", "/new", "/sent"] {
            let weak = bearer(&server, if path == "/new" { "read" } else { "submit" });
            let foreign = format!("{cookie}origin: http://127.0.0.1:1\r\n");
            for headers in [&weak, &cookie, &foreign, &format!("{cookie}origin: null\r\n")] {
                assert_eq!(
                    post_with(&server, headers, path, &fields).status,
                    403,
                    "{path} {headers}"
                );
            }
            assert_eq!(post_with(&server, "", path, &fields).header("location"), Some("/sign-in"));
        }
        assert_eq!((count(bench, "queued"), wait(queue.pauses()).unwrap().len()), (2, 1));
        for path in ["/", "/tasks", "/new", &format!("/batches/{id}")] {
            let page = server.ask_with("GET", path, &bearer(&server, "read"), "").body;
            for control in ["<button", "checkbox", "href=\"/new"] {
                assert!(page.contains("<h1") && !page.contains(control), "{path}: {page}");
            }
        }

        let commands = leasehold::types::Scope::kind("command").unwrap();
        wait(queue.pause(commands.clone(), leasehold::types::Principal::operator("a"), None))
            .unwrap();
        post(&server, "/resume", &[("scope", "queue")]);
        assert_eq!(wait(queue.pauses()).unwrap()[0].scope, commands);
        post(&server, "/resume", &[("scope", "kind"), ("value", "command")]);
        assert_eq!(wait(queue.pauses()).unwrap(), []);
    });
}

#[test]
fn a_search_matches_the_shown_command_and_error_and_no_secret() {
    on_engines(|bench| {
        let queue = queue(bench);
        let python =
            |name, words: &[&str]| NewTask::command("python").args(words.to_vec()).name(name);
        for task in [
            python("a", &["train.py", "--lr", "0.1"]),
            python("b", &["say.py", "it's \"Größe\"", "50%"]),
            python("c", &["up.py", "--token", "hunter2"]),
        ] {
            wait(queue.submit(task)).unwrap();
        }
        bench.place.raw().run(
            "UPDATE schedule_runs SET status = 'failed', exit_code = 3, error_detail = 'CUDA out of memory\nAPI_KEY=hunter3'
             WHERE id IN (SELECT task_id FROM leasehold_tasks WHERE name = 'c')",
        );
        let server = Server::start(bench, &["--no-worker"]);
        for (text, names) in [
            ("train.py  --lr 0.1", "a"),
            ("it's \"GRÖßE\"", "b"),
            ("%", "b"),
            ("tr_in", ""),
            (".py", "c b a"),
            ("cuda out of", "c"),
            ("exit code 3", "c"),
            ("--token ***", "c"),
            ("hunter", ""),
            ("--token h", ""),
            ("API_KEY=h", ""),
            ("action_command", ""),
        ] {
            let page = page(&server, &format!("/tasks?find={}", encoded(text)));
            assert_eq!(values(&page, "aria-label=\"Select ").join(" "), names, "{text}");
            assert!(!page.contains("stopped early"));
        }
    });
}

#[test]
fn a_search_of_a_large_store_says_that_it_stopped() {
    on_sqlite(|bench| {
        wait(queue(bench).submit(script("needle", "echo needle"))).unwrap();
        bench.place.raw().run(
            "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)
             INSERT INTO schedule_runs (id, trigger_context, action_kind, action_args, status, fired_at, created_at, updated_at)
             SELECT 'id-' || i, '{}', 'agent', '{}', 'completed', 1, unixepoch() + 100 + i, 1 FROM n",
        );
        let server = Server::start(bench, &["--no-worker"]);
        assert_has(&page(&server, "/tasks?find=needl"), &["1 task matches", "newest 10000 tasks"]);
    });
}

#[test]
fn the_picture_has_several_levels_collapses_batches_and_is_bounded() {
    on_engines(|bench| {
        let queue = queue(bench);
        let submit = |task| wait(queue.submit(task)).unwrap();
        let fetch = submit(script("fetch", "true"));
        submit(script("prepare", "true").after_task("fetch"));
        let sweep = batch(&queue, sweep().after_task("prepare"), 30);
        let plot = submit(script("plot", "true").after_end("sweep").after_task("prepare"));
        for number in 0..9 {
            submit(script(&format!("mail{number}"), "true").after_task("plot"));
        }
        end(bench, "'fetch'", "completed");
        let levels = |id: &str| {
            let nodes = wait(queue.dependency_graph(id)).unwrap().nodes.into_iter();
            let nodes = nodes.filter(|node| !node.label.starts_with("mail"));
            let mut levels: Vec<_> = nodes.map(|node| (node.level, node.label)).collect();
            levels.sort();
            levels
                .iter()
                .map(|(level, label)| format!("{level} {label}"))
                .collect::<Vec<_>>()
                .join(", ")
        };
        assert_eq!(levels(&plot), "-3 fetch, -2 prepare, -1 sweep, 0 plot");
        assert_eq!(levels(&fetch), "0 fetch, 1 prepare, 2 sweep, 3 plot");
        assert_eq!(levels(&sweep), "-2 fetch, -1 prepare, 0 sweep, 1 plot");
        let seventh = wait(queue.find("sweep.7")).unwrap().id;
        assert_eq!(levels(&seventh), "-2 fetch, -1 prepare, 0 sweep.7, 1 plot");

        let server = Server::start(bench, &["--no-worker"]);
        assert_has(
            &page(&server, &format!("/tasks/{plot}")),
            &[
                &format!("href=\"/tasks/{fetch}\""),
                "<title>fetch: completed</title>",
                &format!("href=\"/batches/{sweep}\""),
                "batch · 0/30",
                "and 3 more",
                "edge dashed",
            ],
        );
    });
}

#[test]
fn the_form_for_a_task_obeys_the_rules_of_the_api() {
    on_sqlite(|bench| {
        let options = ["serve", "--listen", "127.0.0.1:0", "--no-worker", "--client-env", "SEED"];
        let mut program = bench.program(options);
        program.args(["--client-agents", "claude", "--client-access", "read"]);
        program.env("LEASEHOLD_ALLOW_COMMANDS", "make");
        let server = Server::of(bench, program);
        let form = page(&server, "/new");
        let key = values(&form, "name=\"key\" value=\"")[0];
        let submit = |more: &[(&str, &str)]| {
            let fields = [("key", key), ("name", "a<b"), ("command", "make 'x; y'")];
            post(&server, "/new", &[more, &fields].concat())
        };
        let agent = |kind, access| {
            [("kind", "agent"), ("prompt", "hi"), ("agent", kind), ("access", access)]
        };
        for (fields, error) in [
            (&[("command", "rm x")][..], "worker.allow"),
            (&[("command", "make; rm x")], "worker.allow"),
            (&[("command", "make 'x")], "close the quote"),
            (&[("env", "PATH=.")], "worker.client_env"),
            (&[("env", "SEED")], "line 1 of the variables"),
            (&[("timeout", "soon")], "timeout"),
            (&[("after_task", "nothing")], "nothing"),
            (&agent("codex", "read"), "worker.client_agents"),
            (&agent("claude", "full"), "worker.client_access"),
        ] {
            let answer = submit(fields);
            let alert = answer.body.split_once("role=\"alert\">").unwrap().1;
            assert_has(alert.split_once("</p>").unwrap().0, &[error]);
            assert_has(&answer.body, &["value=\"a&lt;b\"", key]);
            assert!([400, 403].contains(&answer.status), "{answer:?}");
        }
        assert_eq!(bench.runs(), []);

        let fields =
            [("name", "build"), ("env", "SEED=7\r\n"), ("timeout", "2h"), ("max_failures", "3")];
        let answers = [submit(&fields), submit(&fields)];
        let task = server.get("/tasks/build");
        let url = format!("/tasks/{}", task["id"].as_str().unwrap());
        assert!(
            answers.iter().all(|answer| answer.header("location") == Some(&url)),
            "{answers:?}"
        );
        assert_eq!((bench.runs().len(), task["command"].as_str()), (1, Some("make 'x; y'")));
        assert_eq!(task["settings"]["timeout"], 7200.0);
        let changed = submit(&[("name", "other")]);
        assert!(
            changed.body.contains("already queued") && !changed.body.contains(key),
            "{changed:?}"
        );
    });
}

#[test]
fn with_nothing_allowed_the_form_names_the_settings() {
    on_sqlite(|bench| {
        let mut program = bench.program(["serve", "--listen", "127.0.0.1:0", "--no-worker"]);
        program.env_remove("LEASEHOLD_ALLOW_COMMANDS");
        let server = Server::of(bench, program);
        assert_has(&page(&server, "/new"), &["allows no commands", "allow = ["]);
        assert_has(&page(&server, "/new?kind=agent"), &["client_agents", "client_access"]);
        assert_eq!(post(&server, "/new", &[("command", "true")]).status, 403);
    });
}
